import { randomUUID } from 'node:crypto';
import { findStack, NEWEST_STACK, STACK_NAMES, type StackSpec } from '../../src/stacks.ts';
import { OWNER_FLAGS } from '../lib/foreign-apps.ts';
import { awaitStacks, isStackAwaited } from '../lib/deploys/host-runtimes.ts';
import { chooseSource } from '../lib/deploys/import/choose-source.ts';
import { ImportRun } from '../lib/deploys/import/import-apps.ts';
import { type ImportOptions } from '../lib/deploys/import/move.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: { apps: { is: 'rest', summary: 'names of the apps at the source' } },
  flags: {
    from: { value: 'SOURCE', summary: "heroku, dokku USER@HOST, or the URL of another cluster's API" },
    'from-ca': { value: 'FILE', summary: "certificate of the other cluster's CA" },
    all: { kind: 'boolean', summary: 'import every app that you can access' },
    team: { value: 'TEAM', summary: "with --all, import only this team's apps" },
    as: { value: 'NAME', summary: 'give the app another name here' },
    ...OWNER_FLAGS,
    'dry-run': { kind: 'boolean', summary: 'print the plan and change nothing' },
    'with-data': { kind: 'boolean', summary: 'copy databases and volumes, replacing earlier copies' },
    code: { value: 'FORM', summary: 'source, slug or none (default: the first form that works)' },
    stack: {
      value: 'STACK',
      summary: `stack to run on (default: ${NEWEST_STACK.name} if every host can run it)`,
    },
    stopped: { kind: 'boolean', summary: 'run no web dynos before the cutover' },
    cutover: { kind: 'boolean', summary: 'stop the old app, copy its data, and start all dynos here' },
    abort: { kind: 'boolean', summary: 'restart the old app after an interrupted cutover' },
    confirm: confirmFlag('APP', 'app name, or "all" for several, to confirm a cutover'),
  },
  details:
    "Only --cutover and --abort change the source. Until then, workers and scheduled jobs do not run here. Repeat the command to continue after a failure, or to bring changes over. Heroku's token comes from HEROKU_API_KEY or ~/.netrc, and another cluster's from KITH_FROM_TOKEN or a saved login.",
  examples: [
    'kith import shop --from heroku --with-data',
    'kith import shop --from heroku --cutover',
    'kith import --from dokku dokku@old-host blog',
    'kith import --all --from https://10.0.0.2:5001 --from-ca old.pem',
  ],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const { from, all, team = null, as = null, cutover: isCutover, stopped: isStopped } = flags;
    if (from === undefined) throw new UsageError('No source specified', EXAMPLE);
    if (flags.abort && isCutover) throw new UsageError('Expected either --cutover or --abort');
    const options = {
      run: randomUUID(),
      as,
      owners: flags.owner,
      isAbort: flags.abort,
      isCutover,
      isStopped,
      withData: flags['with-data'] || isCutover,
      code: parseCode(flags.code),
      ...(flags.stack !== undefined && { stack: parseStack(flags.stack) }),
    };
    const { source, names } = await chooseSource(context, {
      from,
      caFile: flags['from-ca'],
      words: args.apps,
    });
    await using held = new AsyncDisposableStack();
    held.defer(() => source[Symbol.asyncDispose]?.());
    if (all === names.length > 0) throw new UsageError('Expected either app names or --all', EXAMPLE);
    if (team !== null && !all) throw new UsageError('--team needs --all');
    if (as !== null && names.length !== 1) throw new UsageError('--as needs exactly one app');

    const apps = all ? await source.listApps(team) : [...new Set(names)];
    // The plan chooses each app's stack, and checks the database servers' versions.
    if (apps.length > 0 && !flags.abort && (await isStackAwaited(api))) {
      if (flags['dry-run'])
        screen.warn(
          'The stack is not ready yet. An import waits for it, so its plan may differ from this one',
        );
      else await awaitStacks(api, screen);
    }
    const run = new ImportRun(context, source, options);
    await run.plan(apps);
    if (run.reports.length === 0) screen.note(`No apps found at ${source.label}`);
    if (!flags['dry-run']) {
      const which = names.length === 1 ? String(names[0]) : 'all';
      if (isCutover && run.hasWork)
        await confirm(world, which, flags.confirm, `The cutover stops the dynos at ${source.label}`);
      await run.apply();
    }
    if (screen.isJson) screen.json(run.reports);
    throwFailures(run);
  },
});

const EXAMPLE = 'Example: kith import shop --from heroku';

function parseCode(text: string | undefined): ImportOptions['code'] {
  if (text === undefined) return null;
  if (text === 'source' || text === 'slug' || text === 'none') return text;
  throw new UsageError(`Invalid --code "${text}"`, 'Use source, slug or none');
}

function parseStack(name: string): StackSpec {
  const stack = findStack(name);
  if (stack === undefined)
    throw new UsageError(`Unknown stack "${name}"`, `Available stacks: ${STACK_NAMES}`);
  return stack;
}

function throwFailures({ reports, failures: [first] }: ImportRun): void {
  if (first === undefined) return;
  if (reports.length === 1) throw first;
  const failed = reports.filter(({ error }) => error !== null);
  throw new CliError(`Cannot import ${failed.length} of ${reports.length} apps`, {
    hint: failed.map(({ source, error }) => `${source}: ${error}`).join('\n'),
  });
}
