import { setTimeout as sleep } from 'node:timers/promises';
import type { UpgradeStepResource, UpgradeStepsResource } from '../../src/api/hosts/upgrade-step.ts';
import { applyBatches, type StepsClient } from '../../src/hosts/upgrades/finish/apply-batches.ts';
import {
  batchesOf,
  countSteps,
  dueBatches,
  isOpen,
  isUnderWay,
  kindOf,
  type Batch,
} from '../../src/hosts/upgrades/finish/step-lists.ts';
import { UPGRADE_STEPS } from '../../src/hosts/upgrades/upgrade-steps.ts';
import { ApiError, CliError, UsageError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { askYesOrNo, confirm } from '../lib/line/confirm.ts';
import type { Context } from '../lib/line/context.ts';
import { checkSubjects, warnIfTurnedOff } from '../lib/hosts/upgrade/check-subjects.ts';
import { printSteps, printStepsInShort, progressText } from '../lib/hosts/upgrade/print-steps.ts';
import { listSome } from '../../src/lib/text/list-some.ts';
import { SETTINGS_AND_RULES } from '../../src/ledger/settings/setting-types.ts';

/** A look may cross the site's uplink. */
const SITE_POLL_MS = 2_000;

export default defineCommand({
  args: { step: { is: 'rest', summary: 'only these steps, of this cluster or of --site' } },
  flags: {
    'dry-run': { kind: 'boolean', summary: 'only show the steps' },
    decline: { kind: 'boolean', summary: 'stop offering the named steps' },
    site: { value: 'SITE', summary: 'only the steps of this site' },
    confirm: confirmFlag('WORD', 'the word "upgrade", to apply the steps without a question'),
  },
  details:
    'An upgrade keeps the protection policy and database scripts that the cluster had. This shows how it differs from a new cluster, and applies the steps after one confirmation. Sites follow one after another. Exits with 1 if a confirmed step is not done; run it again to continue. To apply a declined step, name it.',
  examples: [
    'kith upgrade:finish',
    'kith upgrade:finish --confirm upgrade',
    'kith upgrade:finish protection --decline',
  ],
  async run(context) {
    const { args, flags, screen, world } = context;
    const [names, site] = [args.step, flags.site ?? null];
    if (flags.decline && names.length === 0)
      throw new UsageError('Name the steps to decline', 'See `kith upgrade:finish --dry-run`');
    screen.siteName = flags.site;
    const list = await readSteps(context, site);
    const shown = names.length === 0 ? narrow(list, isOpen) : onlyNamed(list, names, site);
    const batches = names.length === 0 ? dueBatches(shown) : batchesOf(shown, () => true);
    const listed = batches.flatMap(({ steps }) => steps.map(({ id }) => id));
    const unlisted = names.filter((id) => !listed.includes(id));
    await checkSubjects(context, unlisted, site);
    if (site === null && !flags.decline) await warnIfTurnedOff(context, unlisted);
    if (flags.decline && !flags['dry-run']) return decline(context, batches, list);
    const willAsk = world.stdin.isTTY === true && flags.confirm === undefined && !flags['dry-run'];
    if (!screen.isJson || willAsk) printSteps(context, shown);
    if (flags['dry-run'] || batches.length === 0) return conclude(context, list);

    mustBeApplicable(batches);
    // Somebody has already confirmed the steps that are under way.
    if (!batches.every(({ steps }) => steps.every(isUnderWay))) {
      const what = countSteps(batches);
      if (!willAsk) await confirm(world, 'upgrade', flags.confirm, `This applies ${what}`);
      else if (!(await askYesOrNo(world, `Apply ${what}?`))) throw new CliError('Nothing was changed');
    }
    if (!screen.isJson) screen.note('If you stop this command, run it again to continue.');
    await apply(context, batches, list);
  },
});

async function apply(
  context: Context,
  batches: readonly Batch[],
  before: UpgradeStepsResource,
): Promise<void> {
  const { screen } = context;
  let after = before;
  // An answer is current only for the cluster that was asked. The others' reports lag.
  const client = stepsClient(context, (site, latest) => {
    const [answered] = onlyAt(latest, site).sites ?? [];
    after =
      site === null
        ? latest
        : {
            ...after,
            sites: (after.sites ?? []).map((each) => (each.name === answered?.name ? answered : each)),
          };
  });
  const failure = await applyBatches(client, batches).catch((cause: unknown) => {
    throw cause instanceof ApiError ? new CliError(cause.message, { hint: cause.hint, cause }) : cause;
  });
  if (failure !== null) {
    if (screen.isJson) screen.json(after);
    throw new CliError(failure, { hint: 'To continue, run this command again' });
  }
  if (screen.isJson || batchesOf(after, isOpen).length === 0) conclude(context, after);
  else printStepsInShort(context, after);
}

function getSteps({ api }: Context, site: string | null): Promise<UpgradeStepsResource> {
  return site === null
    ? api.get('/kith/upgrade/steps')
    : api.get(`/kith/upgrade/steps?site=${encodeURIComponent(site)}`);
}

async function readSteps(context: Context, site: string | null): Promise<UpgradeStepsResource> {
  const list = await getSteps(context, null);
  if (site === null) return list;
  const atSite = onlyAt(await getSteps(context, site), site);
  if (atSite.sites?.length === 0) throw new UsageError('--site needs the name of a site', 'See `kith sites`');
  mustReachSite(atSite);
  return atSite;
}

function mustReachSite({ sites = [] }: UpgradeStepsResource): void {
  for (const { name, note } of sites)
    if (note !== null) throw new CliError(`${name}: ${note}`, { hint: 'See `kith sites`' });
}

function onlyAt(list: UpgradeStepsResource, site: string | null): UpgradeStepsResource {
  return site === null ? list : { steps: [], sites: (list.sites ?? []).filter(({ name }) => name === site) };
}

function narrow(
  { steps, sites = [] }: UpgradeStepsResource,
  isKept: (step: UpgradeStepResource) => boolean,
): UpgradeStepsResource {
  return {
    steps: steps.filter(isKept),
    sites: sites.map((site) => ({ ...site, steps: site.steps.filter(isKept) })),
  };
}

/**
 * A name such as `server-scripts` selects all open steps of that kind. A declined step needs its full id, because it may
 * replace edited scripts. Naming a finished step is not an error, so a script can repeat its command.
 */
function onlyNamed(
  list: UpgradeStepsResource,
  names: readonly string[],
  site: string | null,
): UpgradeStepsResource {
  const named = narrow(
    site === null ? { steps: list.steps } : list,
    (step) => names.includes(step.id) || (isOpen(step) && names.includes(kindOf(step))),
  );
  // The agent may be newer than this command.
  const kinds = batchesOf(named, () => true).flatMap(({ steps }) => steps.map(kindOf));
  const unknown = names.find(
    (id) => ![...kinds, ...SETTINGS_AND_RULES, ...Object.keys(UPGRADE_STEPS)].includes(kindOf({ id })),
  );
  if (unknown === undefined) return named;
  throw new UsageError(`Unknown step "${unknown}"`, 'See `kith upgrade:finish --dry-run`');
}

function mustBeApplicable(batches: readonly Batch[]): void {
  for (const { id, state, note } of batches.flatMap(({ steps }) => steps)) {
    if (state === 'manual') throw new CliError(`The step ${id} must be done by hand. Nothing was changed`);
    if (state === 'blocked')
      throw new CliError(`The step ${id} is blocked. Nothing was changed`, { hint: note ?? undefined });
  }
}

async function decline(
  context: Context,
  [batch]: readonly Batch[],
  list: UpgradeStepsResource,
): Promise<void> {
  const { api, screen } = context;
  if (batch === undefined) {
    screen.warn('The list has no such step. Nothing was changed.');
    return conclude(context, list);
  }
  const { site } = batch;
  const steps = batch.steps.map(({ id }) => id);
  await screen.finalStep(`Declining ${steps.join(', ')}`, async () => {
    const answer = await api.post('/kith/upgrade/steps/actions/decline', {
      steps,
      ...(site !== null && { site }),
    });
    if (site !== null) mustReachSite(onlyAt(answer, site));
    if (
      batchesOf(answer, (step) => isOpen(step) && steps.includes(step.id)).some((each) => each.site === site)
    )
      throw new CliError('The step is still offered', { hint: 'See `kith upgrade:finish --dry-run`' });
    return onlyAt(answer, site);
  });
  if (!screen.isJson) screen.note(`To take that back, run \`kith upgrade:finish ${steps.join(' ')}\``);
}

function conclude({ screen }: Context, list: UpgradeStepsResource): void {
  if (screen.isJson) return screen.json(list);
  const declined = batchesOf(list, (step) => !isOpen(step));
  const ids = new Set(declined.flatMap(({ steps }) => steps.map(({ id }) => id)));
  if (ids.size > 0)
    screen.line(`Declined: ${countSteps(declined)} (${[...ids].join(', ')}). To apply one, name it.`);
  const open = batchesOf(list, isOpen);
  const unseen = (list.sites ?? []).filter(({ note }) => note !== null).map(({ name }) => name);
  if (open.length > 0) screen.line(`Left to finish the upgrade: ${countSteps(open)}.`);
  else if (unseen.length > 0) screen.line(`No step is left, except perhaps at ${listSome(unseen)}.`);
  else screen.line(screen.paint.green('No step is left.'));
}

function stepsClient(
  context: Context,
  onList: (site: string | null, list: UpgradeStepsResource) => void,
): StepsClient {
  const { api, screen, world } = context;
  const shown = new Map<string, string>();
  const show = (subject: string, state: string): void => {
    if (!screen.isJson && shown.get(subject) !== state) screen.line(`${subject}: ${state}`);
    shown.set(subject, state);
  };
  return {
    now: () => performance.now(),
    apply: (body) => api.post('/kith/upgrade/steps/actions/apply', body),
    async lookAgain(site) {
      await sleep(site === null ? world.pollMs : SITE_POLL_MS);
      return getSteps(context, site).catch((error: unknown) => {
        if (error instanceof ApiError && error.status < 500) throw error;
        show('Waiting', 'the agent does not answer');
        return null;
      });
    },
    onProgress({ site, steps }, left, list) {
      onList(site, list);
      if (site !== null)
        return show(site, left[0] === undefined ? 'done' : `${left[0].id} (${progressText(left[0])})`);
      for (const { id } of steps) {
        const step = left.find((each) => each.id === id);
        if (step?.state !== 'queued') show(id, progressText(step));
        else if (step === left[0] && step.note !== null) show(id, progressText(step));
      }
    },
  };
}
