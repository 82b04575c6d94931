import { ApiError, CliError, UsageError } from '../../line/cli-error.ts';
import { askYesOrNo } from '../../line/confirm.ts';
import type { Context } from '../../line/context.ts';
import type { FlagSpecs } from '../../line/specs.ts';
import { readEarlierConsent } from './apply/earlier-consent.ts';
import { findMissingFolders, type MissingFolder } from './missing-folders.ts';
import type { PlanOptions } from './plan/plan-project.ts';
import type { Plan, Wish } from './plan/plan-types.ts';
import { planAsCopy } from './plan/plan-copy.ts';
import { CONSENT_KINDS as KINDS, type ConsentKind } from '../../../../src/ledger/pipelines/setup-types.ts';

export const CONSENT_FLAGS = {
  allow: { kind: 'list', value: 'KINDS', summary: `grant without asking: ${KINDS.join(', ')} or all` },
} as const satisfies FlagSpecs;

export type Consent = Pick<PlanOptions, 'deployed' | 'allows'>;

export type ConsentOptions = {
  /** What is granted without a question. */
  readonly allow?: readonly ConsentKind[];
  /** Lists open wishes instead of asking at a terminal, as a dry run must. */
  readonly neverAsks?: boolean;
  /** An earlier plan of this run, whose answers apply again. */
  readonly answered?: Plan;
  /** The caller stops without consent. */
  readonly isRequired?: boolean;
  /** Makes a volume of each folder that no host has, without a question. */
  readonly replacesMissing?: boolean;
};

/** Plans a project with what earlier runs and `--allow` have granted. If it wants more, asks an admin at a terminal. */
export async function planWithConsent(
  context: Context,
  project: string,
  planFile: (consent: Consent) => Plan,
  {
    allow: kinds = [],
    answered,
    isRequired = false,
    neverAsks = false,
    replacesMissing = false,
  }: ConsentOptions,
): Promise<Plan> {
  const { api, screen, world } = context;
  if (answered !== undefined) return planAgain(answered, planAsCopy(planFile, answered.copy));
  const earlier = await readEarlierConsent(api, project).catch((error: unknown) => {
    // The comparison explains whose project it is.
    if (error instanceof ApiError && error.status === 403) return null;
    // A mistake in the files is reported even without a cluster.
    planFile({});
    throw error;
  });
  if (earlier === null) return planFile({});
  const { deployed, isGranted, isDeclined, copy } = earlier;
  const planWith = planAsCopy(planFile, copy);
  const planAllowing = (allows: (wish: Wish) => boolean): Plan => planWith({ deployed, allows });
  const isNew = (wish: Wish): boolean => !isGranted(wish);
  const isRemote = world.remoteUser !== undefined;
  const isAttended = world.stdin.isTTY === true && world.stderr.isTTY === true && !screen.isJson;
  const mayAsk = (isRemote || isAttended) && !neverAsks;
  /** A folder becomes a volume by being declined, which later runs remember. */
  const withVolumes = async (first: Plan, allows: (wish: Wish) => boolean): Promise<Plan> => {
    const missing = isRequired ? [] : await findMissingFolders(api, first.granted.filter(isNew), isDeclined);
    const offered = missing.filter(({ wishes }) => !replacesMissing && !wishes.some(isDeclined));
    if (missing.some(({ wishes }) => !wishes.some(isDeclined))) await warnOfUnseenHosts(context);
    const isAccepted = offered.length === 0 || (mayAsk && (await offerVolumes(context, offered)));
    const declined = missing
      .filter((each) => isAccepted || !offered.includes(each))
      .flatMap(({ wishes }) => wishes);
    if (declined.length === 0) return first;
    const keys = new Set(declined.map(({ key }) => key));
    return { ...planAllowing((wish) => allows(wish) && !keys.has(wish.key)), declined };
  };
  // A mere mention of the host asks for this, so a member's --allow must not fail on it.
  const mayOpenHost = kinds.includes('network') && (await isAdmin(context));
  const isAllowed = (wish: Wish): boolean =>
    (wish.privilege?.kind === 'host_ports' ? mayOpenHost : kinds.includes(wish.kind)) || isGranted(wish);
  const allowed = planAllowing(isAllowed);
  if (allowed.granted.some(isNew)) await mustBeAbleToGrant(context);
  const plan = await withVolumes(allowed, isAllowed);
  printWishes(context, 'Allowed by --allow:', plan.granted.filter(isNew));
  const open = plan.wishes.filter((wish) => isNew(wish) && !kinds.includes(wish.kind));
  // A remote user has no --allow with which to take back an earlier no.
  if (open.every((wish) => !isRemote && isDeclined(wish))) return plan;
  if (!isRemote && (!mayAsk || kinds.length > 0 || !(await isAdmin(context)))) {
    const wanted = KINDS.filter((kind) => kinds.includes(kind) || open.some((wish) => wish.kind === kind));
    printWishes(context, `Not granted. An admin can add --allow ${wanted.join(',')}:`, open);
    if (!screen.isJson && open.some(({ mayBeVolume }) => mayBeVolume))
      screen.note('A path that gets a volume instead keeps it, until x-kith.folders names the path.');
    return plan;
  }
  const full = planAllowing(() => true);
  const asked = full.wishes.filter(isNew);
  if (neverAsks) {
    for (const { service, text } of asked) screen.warn(`${service} needs an admin's consent to ${text}`);
    // Without consent, a sidecar would block the preview.
    return isRequired ? full : planAllowing((wish) => isAllowed(wish) || wish.kind === 'network');
  }
  if (!(await askForConsent(context, project, asked, isRequired)))
    return { ...plan, declined: [...open, ...asked] };
  return withVolumes(full, () => true);
}

async function warnOfUnseenHosts({ api, screen }: Context): Promise<void> {
  const unseen = (await api.get('/kith/peers')).filter(({ state }) => state !== 'alive');
  if (unseen.length === 0) return;
  screen.warn(
    `Cannot look for folders on ${unseen.map(({ name }) => `"${name}"`).join(', ')}. A new volume starts empty, so if the project's files are there, start that host and run this again`,
  );
}

function offerVolumes({ world, screen }: Context, folders: readonly MissingFolder[]): Promise<boolean> {
  const advice =
    'A volume can have backups and a live copy. If a disk or share belongs at such a path, mount it first.';
  if (world.remoteUser !== undefined) {
    const wishes = folders.flatMap(({ path, wishes: own }) => {
      const text = `keep ${path} in a new volume, because no running host has that folder`;
      return own.map(({ service }) => ({ service, text, equals_root: false }));
    });
    return world.remoteUser.ask({ type: 'consent', wishes, cautions: [advice], required: true });
  }
  screen.note('No running host has these folders:');
  for (const { path } of folders) screen.note(`  ${path}`);
  screen.note(advice);
  return askYesOrNo(world, 'Make each of them a volume? Otherwise nothing is changed.');
}

function askForConsent(
  context: Context,
  project: string,
  asked: readonly Wish[],
  isRequired: boolean,
): Promise<boolean> {
  const { world } = context;
  if (world.remoteUser !== undefined) {
    const wishes = asked.map(({ service, text, equalsRoot }) => ({ service, text, equals_root: equalsRoot }));
    return world.remoteUser.ask({
      type: 'consent',
      wishes,
      cautions: cautionsFor(asked),
      required: isRequired,
    });
  }
  printWishes(context, `The project "${project}" needs your consent:`, asked);
  const otherwise = isRequired ? 'nothing is changed' : 'the services start without it';
  return askYesOrNo(world, `Allow all of this? Otherwise ${otherwise}.`);
}

function planAgain({ deployed, granted, declined = [] }: Plan, planWith: (consent: Consent) => Plan): Plan {
  const idOf = ({ service, key }: Wish): string => JSON.stringify([service, key]);
  const ids = new Set(granted.map(idOf));
  const allows = (wish: Wish): boolean => ids.has(idOf(wish));
  return { ...planWith({ deployed, allows }), declined };
}

export function parseKinds(texts: readonly string[]): readonly ConsentKind[] {
  return texts
    .flatMap((text) => text.split(','))
    .flatMap((word) => {
      const found = KINDS.filter((kind) => word === kind || word === 'all');
      if (found.length > 0) return found;
      throw new UsageError(`Unknown kind "${word}" in --allow`, `Available kinds: ${KINDS.join(', ')}, all`);
    });
}

/** The agent checks this too, but only halfway through the run. */
async function mustBeAbleToGrant(context: Context): Promise<void> {
  if (!(await isAdmin(context)))
    throw new CliError(
      'Only an admin can grant ports, folders, networks and privileges. Nothing was changed',
      {
        hint: 'Ask an admin to run the command, or omit --allow',
      },
    );
}

export async function isAdmin({ api }: Context): Promise<boolean> {
  const teams = await api.get('/teams');
  return teams.some(({ role }) => role === 'admin');
}

function printWishes({ screen }: Context, title: string, wishes: readonly Wish[]): void {
  if (screen.isJson || wishes.length === 0) return;
  screen.note(title);
  const root = screen.paintErr.red(' [equals root on the host]');
  for (const [service, own] of Map.groupBy(wishes, (wish) => wish.service)) {
    screen.note(`  ${service} wants to`);
    for (const line of new Set(own.map(({ text, equalsRoot }) => text + (equalsRoot ? root : ''))))
      screen.note(`    - ${line}`);
  }
  for (const caution of cautionsFor(wishes)) screen.note(caution);
  screen.note('');
}

function cautionsFor(wishes: readonly Wish[]): readonly string[] {
  const cautions: string[] = [];
  if (wishes.some(({ kind, privilege }) => kind === 'ports' || privilege?.kind === 'host_network'))
    cautions.push(
      "The host's network, and open ports that no binding or `allow` limits, answer everyone who reaches a host. On a rented server, that is the whole internet.",
    );
  if (wishes.some(({ privilege }) => privilege?.kind === 'capability'))
    cautions.push(
      "Any capability also brings Docker's defaults AUDIT_WRITE, MKNOD and SETFCAP, and lets setuid programs work.",
    );
  if (wishes.some(({ privilege }) => privilege?.kind === 'device'))
    cautions.push(
      'Kith treats disks, raw USB and unknown devices as root, which controls the whole cluster. Only admins can change an app with such a device.',
    );
  if (wishes.some(({ equalsRoot, privilege }) => equalsRoot && privilege?.kind !== 'device'))
    cautions.push(
      'Root on one host controls the whole cluster. Only admins can change an app with such a privilege.',
    );
  return cautions;
}
