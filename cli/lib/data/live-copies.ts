import { describeFailover, describeLiveCopy } from '../../../src/api/survival/describe-live-copy.ts';
import type { ReplicatedResource, VolumeResource } from '../../../src/api/data/volume.ts';
import type { Client } from '../api/client.ts';
import { poll } from '../api/poll.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import type { UpdateProgress } from '../print/screen.ts';
import { COPY_MS, volumesPath } from './volumes.ts';
import { unchecked } from '../api/unchecked.ts';
import type { Consent } from '../../../src/api/hosts/evidence.ts';

type Wish = Consent & {
  readonly enabled: boolean;
  readonly peer?: string | undefined;
  readonly failover?: string | undefined;
};

/** The agent retries failed rounds, so a short fault does not end the wait. */
const FAULT_MS_MAX = 30_000;
/** The hosts confirm within seconds. */
const CONFIRM_MS_MAX = 60_000;
/** The report of a copy's age may itself be this old. */
const REPORT_MS = 2_000;

export function requestLiveCopy(
  api: Client,
  app: string,
  volume: string,
  wish: Wish,
): Promise<ReplicatedResource> {
  return api.put(`${volumesPath(app, volume)}/live-copy`, { ...wish, failover: unchecked(wish.failover) });
}

/**
 * Waits until the volume has a complete copy.
 * @param peer the id of a host that must have the volume or the copy
 * @param since the copy should show a later instant than this `performance.now()`
 */
export function awaitLiveCopy(
  { api, world }: Pick<Context, 'api' | 'world'>,
  { id, name, app }: VolumeResource,
  peer: string | undefined,
  update: UpdateProgress,
  since: number,
): Promise<VolumeResource> {
  const hint = `Kith keeps trying in the background. See \`kith volumes:info ${name} -a ${app.name}\``;
  let [healthyAt, incompleteAt] = [performance.now(), performance.now()];
  const look = async (): Promise<VolumeResource | null> => {
    // Reading the volume itself would measure all its files each time.
    const volume = (await api.get(volumesPath(app.id))).find((each) => each.id === id);
    const copy = volume?.live_copy;
    if (volume === undefined || copy === undefined)
      throw new CliError(`The live copy of "${name}" was turned off meanwhile`);
    const now = performance.now();
    const fault = copy.state === 'unreachable' ? `"${copy.peer?.name}" is not reachable` : copy.problem;
    if (fault === null) healthyAt = now;
    if (now - healthyAt > FAULT_MS_MAX) throw new CliError(`Cannot copy "${name}" now: ${fault}`, { hint });
    const progress = copy.prepares_failover ? 'preparing its failover' : describeLiveCopy(copy);
    update(fault ?? progress, { isLogged: true });
    const isPlaced = peer === undefined || peer === copy.peer?.id || peer === volume.peer.id;
    const isOlder = now - (copy.age_seconds ?? 0) * 1_000 - REPORT_MS < since;
    if (isPlaced && copy.age_seconds !== null && fault === null)
      return !(copy.prepares_failover || isOlder) || now - incompleteAt > CONFIRM_MS_MAX ? volume : null;
    incompleteAt = now;
    return null;
  };
  return poll(look, {
    everyMs: world.pollMs,
    withinMs: COPY_MS,
    lateMessage: `The live copy of "${name}" is not complete yet`,
    hint,
  });
}

export function liveCopyFacts({
  live_copy: copy,
}: VolumeResource): Readonly<Record<string, string | undefined>> {
  if (copy === undefined) return {};
  return {
    'Live copy': describeLiveCopy(copy),
    Problem: copy.problem ?? undefined,
    Failover: describeFailover(copy),
  };
}

/** Turns the warning about a missing copy on or off. */
export async function setWarning(
  context: Pick<Context, 'api' | 'screen' | 'app'>,
  name: string,
  warn: boolean,
): Promise<void> {
  const { api, screen } = context;
  const app = await context.app();
  await screen.finalStep(
    `Turning ${warn ? 'on' : 'off'} the warning that ${name} of ${screen.app(app)} has no copy on another host`,
    () => api.patch(`${volumesPath(app, name)}/settings`, { warn }),
  );
}
