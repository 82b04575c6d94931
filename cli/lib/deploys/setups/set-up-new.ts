import type { AppSetupResource } from '../../../../src/api/pipelines/app-setup.ts';
import { planSetup } from '../../../../src/deploys/setups/plan-setup.ts';
import type { BodyAt } from '../../../../src/api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { askBeforePostdeploy } from '../push/ask-before-postdeploy.ts';
import { git } from '../push/git.ts';
import { uploadSource } from '../push/upload-source.ts';
import { followSetup, sourcesAt } from './follow-setup.ts';
import { askConsent, mustBeComplete, mustHaveVars, runChanges } from './run-plan.ts';
import type { SetupJob } from './set-up-existing.ts';
import { sourceRoot } from './setup-file.ts';

/** `wanted` is null for a file without the key `kith`, which only the cluster reads. */
type NewJob = Omit<SetupJob, 'app' | 'wanted'> & {
  readonly app: string | undefined;
  readonly wanted: SetupJob['wanted'] | null;
};

/** The cluster sets the app up. What needs a secret from this computer, such as backups to a bucket, follows. */
export async function setUpNew(context: Context, job: NewJob): Promise<void> {
  const { api, screen, world } = context;
  const { dir, wanted, secrets } = job;
  const allow = wanted === null ? [] : await prepare(context, { ...job, app: job.app ?? 'APP', wanted });
  await askBeforePostdeploy(context, dir, secrets.config ?? {});
  const { root, folder } = wanted === null ? { root: dir, folder: null } : sourceRoot(world, dir, wanted);
  const setup = await start(context, job, root, wanted === null ? undefined : { allow, folder });
  const { name } = setup.app;
  let warnings = setup.warnings ?? [];
  let refused: readonly string[] = [];
  if (wanted !== null) {
    // The cluster has chosen the add-ons, and told what it left out of them. This run tells the rest anew.
    const rest = await planSetup(api, { name }, { kith: wanted.kith }, secrets);
    ({ refused } = await runChanges(context, name, rest.changes, allow));
    const others = warnings.filter((text) => !/^(?:Skipped "|Left out: )/.test(text));
    warnings = [...new Set([...others, ...rest.warnings])];
  }
  for (const warning of warnings) screen.warn(warning);
  if (screen.isJson) screen.json(wanted === null ? setup : { ...setup, warnings: [...warnings, ...refused] });
  else screen.line(`⬢ ${name} ${screen.paint.cyan(setup.resolved_success_url ?? '')}`);
  if (!screen.isJson && wanted?.kith.image === undefined)
    screen.note(`To deploy changes with git, first run \`kith git:remote -a ${name}\``);
  mustBeComplete(name, refused);
}

/** Stops where the app would start without the key `kith`, and so without its login. */
async function prepare(
  context: Context,
  { app, dir, wanted, secrets, allow }: SetupJob,
): Promise<SetupJob['allow']> {
  const { api, world } = context;
  if ((await api.get('/kith/cluster')).format === undefined)
    throw new CliError('Cannot apply the key "kith" of app.json: this host\'s Kith would ignore it', {
      hint: 'Upgrade the cluster first. See `kith help upgrade`',
    });
  if ((await git(sourcesAt(world, dir), 'check-ignore', 'app.json')) !== null)
    throw new CliError('git ignores app.json, so it would not be uploaded', {
      hint: 'Run `git add -f app.json`',
    });
  const plan = await planSetup(api, { name: app, isNew: true }, wanted, secrets);
  mustHaveVars(plan);
  return askConsent(context, app, plan.changes, allow);
}

async function start(
  context: Context,
  { app, version, secrets }: NewJob,
  root: string,
  kith: BodyAt<'POST', '/app-setups'>['kith'],
): Promise<AppSetupResource> {
  const url = await uploadSource(context, root);
  const { id } = await context.screen.progress('Starting the setup', () =>
    context.api.post('/app-setups', {
      source_blob: { url, version },
      app: app === undefined ? {} : { name: app },
      overrides: { env: secrets.config },
      kith,
    }),
  );
  return followSetup(context, id, { isQuiet: true });
}
