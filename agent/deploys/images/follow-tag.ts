import { randomUUID } from 'node:crypto';
import { addAbortListener } from 'node:events';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import { isAllowed, roleOf } from '../../../src/api/access.ts';
import { messageOf } from '../../../src/errors.ts';
import { isLocalUser } from '../../../src/ledger/access/permissions.ts';
import { mustRunImage } from '../../../src/api/deploys/image.ts';
import { parseImageName } from '../../../src/lib/names/image-name.ts';
import { mustFitUpdate } from '../../../src/deploys/images/update-room.ts';
import { NoRoom } from '../../../src/lib/limits/no-room.ts';
import { mayUpdate } from '../../../src/deploys/images/may-update.ts';
import type { Builds, ClusterBuilds } from '../../../src/interfaces/builds.ts';
import type { Images } from '../../../src/interfaces/images.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { appOfImageDuty, imageDuties } from '../../../src/ledger/images/image-duties.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { uuidOf } from '../../../src/lib/names/uuid-of.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import { variantsOf } from '../../../src/ledger/releases/variants.ts';
import { mayBeMigrating } from '../../../src/peer/dynos/long-starts.ts';

export type FollowTagParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'self'>;
  readonly images: Pick<Images, 'check' | 'pull'>;
  readonly builds: Pick<Builds, 'run' | 'stop'>;
  readonly clusterBuilds: Pick<ClusterBuilds, 'underWay'>;
  readonly logs: Pick<Logs, 'append'>;
};

const CHECK_MS = 3_600_000;
/** Each failed update adds a build to the ledger, so the pauses grow. */
const RETRY: BackOff = { firstMs: 2 * CHECK_MS, maxMs: 24 * CHECK_MS };
/** An agent that has just started may lack the network, and the latest releases. */
const STARTING_MS = 5 * 60_000;
const ANSWER_MS = 5 * 60_000;
/** A second check soon tells a registry's hiccup from lasting trouble. */
const CONFIRM_MS = 60_000;

/** Each check asks the registry. */
const ROOM_MS = 15 * 60_000;

class BuildFailed extends Error {}

/** Creates the worker that deploys each new image of an app's tag. A check that finds none writes nothing. */
export function tagFollower(
  parts: FollowTagParts & { readonly localPeer: Pick<LocalPeer, 'when'>; readonly setbacks: Setbacks },
): (duty: Duty, signal: AbortSignal) => Promise<void> {
  const { localPeer, logs, setbacks } = parts;
  const atStart = new Set(imageDuties(localPeer.view()).map(({ key }) => key));
  return async (duty, signal) => {
    const wait = (ms: number): Promise<void> => pause(ms * (0.75 + Math.random() / 2), signal);
    const ready = (): App | null => {
      const app = appOfImageDuty(localPeer.view(), duty);
      if (app === undefined || mayBeMigrating(localPeer.view(), app, localPeer.peers(), Date.now()))
        return null;
      return mayUpdate(localPeer.view(), app, localPeer.peers()) ? app : null;
    };
    if (atStart.has(duty.key)) await wait(STARTING_MS);
    let failures = 0;
    // A new release may be the fix, and the alarm should not outlast it by a day.
    const waitForFix = async (withinMs: number): Promise<void> => {
      const current = (): App['current'] | undefined => appOfImageDuty(localPeer.view(), duty)?.current;
      const before = current();
      if (await localPeer.when(() => current() !== before, { withinMs, signal })) await wait(CONFIRM_MS);
    };
    for (let waitMs = CHECK_MS; !signal.aborted; await (failures > 1 ? waitForFix : wait)(waitMs)) {
      const app = ready();
      if (app?.imageUpdates == null) continue;
      try {
        await updateImage(parts, app, app.imageUpdates.user, signal);
        failures = 0;
        waitMs = CHECK_MS;
        setbacks.succeeded(duty);
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof NoRoom) {
          waitMs = ROOM_MS;
          setbacks.failed(duty, error);
          continue;
        }
        failures += 1;
        const isInDoubt = failures === 1 && !(error instanceof BuildFailed);
        waitMs = isInDoubt ? CONFIRM_MS : backOffMs(RETRY, failures, Math.random());
        setbacks.failed(duty, messageOf(error));
        const text = `Automatic update of ${app.imageUpdates.image} failed: ${messageOf(error)}`;
        logs.append({ app: app.id, source: 'app', process: 'api', text });
      }
    }
  };
}

/** Checks the tag once, and deploys its image if that is new. */
export async function updateImage(
  parts: FollowTagParts,
  app: App,
  user: UserEmail,
  signal: AbortSignal,
): Promise<void> {
  const { localPeer, images, builds } = parts;
  if (
    !isLocalUser(user) &&
    !isAllowed(localPeer.view(), { user, role: roleOf(localPeer.view(), user) }, 'deploy', app)
  ) {
    throw new Error(
      `${user} may no longer deploy the app. To take over, run \`kith images:auto-update on -a ${app.name}\``,
    );
  }
  const { status, digest } = await images.check(
    app,
    user,
    AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]),
  );
  // The deploy that turned updates on may still be copying this very image.
  if (status !== 'available' || (await parts.clusterBuilds.underWay(app.id)).length > 0) return;
  const isOvertaken = (now = localPeer.view().apps.get(app.id)): boolean =>
    now?.current !== app.current || now.heldBack !== app.heldBack;
  if (isOvertaken()) return;
  const slug = mustRunImage(app);
  mustFitUpdate(app, slug, localPeer.peers(), localPeer.self);
  const { origin, isOneArch } = slug;
  // Two peers that both have the duty create one release.
  const request = uuidOf('image update', `${app.heldBack ?? app.current} ${digest}`);
  const build = images.pull({
    app,
    user,
    // With a variant, the app's volume may have moved to another architecture.
    arch: variantsOf(app, slug).length > 0 ? undefined : slug.arch,
    isOneArch,
    digest,
    name: parseImageName(origin.image),
    build: randomUUID(),
    request,
    ...(app.current !== null && { trial: { request, from: app.current } }),
    refuse: () => (isOvertaken() ? 'The app got another release during the update' : null),
  });
  signal.throwIfAborted();
  using _ = addAbortListener(signal, () => builds.stop(build.build, 'Kith'));
  const outcome = await builds.run(build, () => {});
  if (outcome.status === 'failed') throw new BuildFailed(outcome.reason);
}
