import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { PlatformError } from '../../../../src/errors.ts';
import type { BuildRequest } from '../../../../src/interfaces/builds.ts';
import type { VariantJob } from '../../../../src/interfaces/variants.ts';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import { missingProgram } from '../../../lib/processes/missing-program.ts';
import { WORK } from '../build-folders.ts';
import { BuildTimer } from '../build-timer.ts';
import { mustHaveRoom } from '../must-have-room.ts';
import { cleanUp, openFolders, type BuildSite } from '../run-build.ts';

/** Repeats a deploy's build on this host, with the config vars and settings of that time. */
export async function buildVariant(site: BuildSite, job: VariantJob, open: () => Readable): Promise<SlugRef> {
  const { release, slug } = job;
  using timer = new BuildTimer(site.deadlineMs);
  const ended = new AbortController();
  const signal = AbortSignal.any([site.stopping, job.signal, timer.signal, ended.signal]);
  const print = (line: string): void => {
    timer.noteProgress();
    job.print(line);
  };
  signal.throwIfAborted();
  await mustHaveRoom(site.root, site.hostName);
  const { layout, buildpacks } = slug.recipe ?? job.app;
  const app = { ...job.app, config: release.config, layout, buildpacks };
  const workDir = join(site.root, WORK, app.id);
  const cacheDir = await openFolders(site, app.id, workDir);
  const request: BuildRequest = {
    ...slug.recipe?.request,
    app: app.id,
    build: randomUUID(),
    user: release.user,
    request: null,
    // Unpacking reports the error.
    source: open().on('error', () => {}),
    version: slug.commit,
    bundle: slug.source,
  };
  try {
    const { makeSlug } = await import('../make-slug.ts');
    return (await makeSlug(site.parts, { request, app, workDir, cacheDir, print, signal, variantOf: slug }))
      .ref;
  } catch (error) {
    if (timer.signal.aborted) throw new PlatformError('build_failed', String(timer.signal.reason));
    throw missingProgram(error) ?? error;
  } finally {
    ended.abort();
    request.source.destroy();
    await cleanUp(site, workDir, cacheDir);
  }
}
