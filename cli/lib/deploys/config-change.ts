/* Says whether a config change is in use. The change is saved by then, so nothing here fails the command. */
import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import { VERDICT_RELEASES } from '../../../src/api/deploys/verdict.ts';
import { poll } from '../api/poll.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import type { UpdateProgress } from '../print/screen.ts';
import { warnOfVerdict } from './push/wait-for-release.ts';
import { newestReleases } from './releases.ts';
import { warnOfFailure, warnOfUnusedVars } from './serving-release.ts';
import { configStateOf, type ConfigState } from '../../../src/api/deploys/config-state.ts';
import { saidConfigState } from '../../../src/previous-release.ts';

const WAIT_MS = 15 * 60_000;
/** Longer than a good change of a small app takes. */
const LONG_MS = 15_000;
/** If new code fails together with the change, Kith needs a moment to release the change with the old code. */
const STAND_IN_MS = 3_000;
const OLD_DYNOS_MS = 60_000;

type Fate = { readonly tag: ConfigState; readonly release: ReleaseResource };

export async function changeReleases(context: Context): Promise<readonly ReleaseResource[]> {
  return newestReleases(context.api, await context.appPath(), VERDICT_RELEASES);
}

/** While newer code is held back, a change makes two releases. The earlier one has the code that serves. */
export function firstWithChange([newest, previous]: readonly ReleaseResource[]): ReleaseResource | undefined {
  return previous?.stands_in && newest?.inherits_code ? previous : newest;
}

/**
 * @param releases the app's latest after the change, newest first
 * @param isNew false if the vars had these values already
 */
export async function followChange(
  context: Context,
  keys: readonly string[],
  releases: readonly ReleaseResource[],
  isNew: boolean,
): Promise<void> {
  const { screen } = context;
  const [newest, first] = [releases[0], firstWithChange(releases)];
  if (newest === undefined || first === undefined)
    return screen.note('The change may not be in use yet. See `kith releases -a APP`');
  const fate = fateOf(first, releases);
  // The user may be repeating a command that was interrupted.
  if (!isNew && (fate.tag !== 'pending' || !first.inherits_code)) {
    await warnOfUnusedVars(context, keys);
    return warnOfFailure(screen, newest);
  }
  warnOfFailedCommand(context, releases);
  try {
    const waits = screen.isForPerson && fate.tag === 'pending';
    await tell(context, waits ? await waitUntilUsed(context, first) : fate, first !== newest);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    screen.warn(
      `${error.message}\nThe change is saved, but may not be in use yet. See \`kith releases -a APP\``,
    );
  }
  if (first !== newest)
    screen.note(
      `${first.label} has the code that serves. After it, Kith tries the newer code with this change, as ${newest.label}. See \`kith releases -a APP\``,
    );
}

/** Every release from `first` on has the change. Code that is tried after a stand-in does not count. */
function fateOf(first: ReleaseResource, releases: readonly ReleaseResource[]): Fate {
  const fates = releases
    .filter(
      ({ version, inherits_code: isSame }, at) =>
        version >= first.version && !(isSame && releases[at + 1]?.stands_in),
    )
    .map((release) => ({ tag: saidConfigState(release, configStateOf), release }));
  return fates.find(({ tag }) => tag === 'used') ?? fates[0] ?? { tag: 'pending', release: first };
}

async function waitUntilUsed(context: Context, first: ReleaseResource): Promise<Fate> {
  const { api, screen, world } = context;
  const appPath = await context.appPath();
  const began = performance.now();
  let pendingAt = began;
  const look = async (update: UpdateProgress): Promise<Fate | null> => {
    const releases = await changeReleases(context);
    const fate = fateOf(first, releases);
    const { tag, release } = fate;
    const now = performance.now();
    const doing =
      release.status === 'pending' ? 'release command' : tag === 'used' ? 'stopping old dynos' : 'starting';
    update(now - began < LONG_MS ? `${release.label}: ${doing}` : `${doing} (Ctrl-C is harmless)`);
    if (tag === 'pending') pendingAt = now;
    if (tag === 'failed') {
      const hasNewCode = releases.some(
        ({ id, slug }) => id === release.fallback?.id && slug?.id !== release.slug?.id,
      );
      return hasNewCode && now - pendingAt < STAND_IN_MS ? null : fate;
    }
    if (tag !== 'used') return tag === 'pending' ? null : fate;
    const old = (await api.get(`${appPath}/dynos`)).find(
      (dyno) => dyno.release.version < first.version && dyno.state === 'up' && !dyno.one_off,
    );
    if (old === undefined) return fate;
    if (release.outcome?.state === 'failed' && old.type === 'web' && !old.standby)
      return { tag: 'failed', release };
    if (now - pendingAt < OLD_DYNOS_MS) return null;
    throw new CliError(`${old.name} on ${old.peer.name} still runs v${old.release.version}`);
  };
  return screen.progress(
    'Waiting until the change is in use',
    (update) =>
      poll(() => look(update), {
        everyMs: world.pollMs / 2,
        withinMs: WAIT_MS,
        lateMessage: `${first.label} is not live after ${WAIT_MS / 60_000} minutes`,
      }),
    ({ tag, release }) =>
      release.outcome?.state === 'failed'
        ? `${release.label} failed`
        : tag === 'used'
          ? 'done'
          : 'not in use',
  );
}

async function tell(context: Context, { tag, release }: Fate, isStandIn: boolean): Promise<void> {
  const { screen } = context;
  const { label, status, outcome } = release;
  // That wait would be for the newer code.
  const next = isStandIn ? 'To check: kith config -a APP' : 'To wait for it: kith ps:wait --strict -a APP';
  switch (tag) {
    case 'used':
      if (outcome?.state === 'failed')
        return screen.warn(
          `${label} has the change, but it failed: ${outcome.reason}\nSee why: kith logs -a APP`,
        );
      screen.note(`The change is in use: ${label} is live`);
      return warnOfFailure(screen, release);
    case 'failed':
      screen.warn('The change is saved, but it is not in use');
      return warnOfVerdict(context, { tag, release });
    case 'pending':
      return screen.note(
        status === 'pending'
          ? `The change is not in use yet: ${label} waits for a release command. ${next}`
          : `The change is not in use yet: ${label} is starting. ${next}`,
      );
    case 'idle':
      return screen.note(
        'No dynos are scaled up. They get the change when they start. See `kith ps:scale -a APP`',
      );
    case 'canary':
      return screen.warn('Only the canary gets this change until you run `kith ps:canary --promote -a APP`');
    case 'no_code':
      return screen.note('The app has no code yet. Its first deploy gets the change');
  }
}

/** A change after a failed release command keeps the code from before that deploy. */
function warnOfFailedCommand({ screen }: Context, [made, ...earlier]: readonly ReleaseResource[]): void {
  const deploy = earlier.find((each) => each.inherits_code !== true);
  if (
    made?.inherits_code === true &&
    made.fallback !== undefined &&
    deploy?.status === 'failed' &&
    deploy.slug?.id !== made.slug?.id
  )
    screen.warn(
      `${made.label} keeps the former code, because the release command of ${deploy.label} failed\n` +
        `To try the new code with this change: kith releases:retry ${deploy.label} -a APP`,
    );
}
