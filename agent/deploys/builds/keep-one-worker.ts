import { lacksDefaults } from '../../../src/deploys/builds/precedents.ts';
import { NoVariant } from '../../../src/deploys/variants/no-variant.ts';
import { readAppFile, WORKERS_SCRIPT } from './app-tree.ts';
import type { SlugJob } from './slug-job.ts';
import { setMissingConfig, type SetUpPeer } from './set-up-app.ts';

/** The bundled scripts that may choose several workers without being asked have this line. */
const SEVERAL_WORKERS = /^# kith: several-workers$/m;

/**
 * Code that has been running without a default for WEB_CONCURRENCY may keep state in its only process. So the build that
 * brings such a default sets the config var to 1. So does a promotion: see `wouldGainWorkers`.
 */
export async function keepOneWorker(
  localPeer: SetUpPeer,
  { app, request, variantOf, print }: SlugJob,
  appDir: string,
): Promise<void> {
  const view = localPeer.view();
  if (app.config.get('WEB_CONCURRENCY')?.value != null || !lacksDefaults(view, app, variantOf)) return;
  if (!SEVERAL_WORKERS.test((await readAppFile(appDir, WORKERS_SCRIPT)) ?? '')) return;
  if (variantOf !== undefined)
    throw new NoVariant('another build of it would get more workers, so deploy the app again');
  await setMissingConfig(localPeer, app, { WEB_CONCURRENCY: '1' }, request, print);
  print('       This app keeps one worker per dyno. For more: kith config:unset WEB_CONCURRENCY -a APP');
}
