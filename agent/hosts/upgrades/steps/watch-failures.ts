import type { OpId } from '../../../../src/ids.ts';
import { lateSuccesses } from '../../../../src/hosts/upgrades/next-move.ts';
import type { StepSight } from '../../../../src/hosts/upgrades/step-types.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { stepSight } from '../../../lib/step-sight.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import type { ServerParts } from './server-performers.ts';

const LOOK_MS = 15_000;
/** A server that keeps crashing looks sound in between. */
const LOOKS_MIN = 3;

/** Records that a server has finished a failed step after all. Otherwise its next outage would list the step again. */
export async function watchFailures(parts: ServerParts, signal: AbortSignal): Promise<void> {
  for (let looks = new Map<OpId, number>(); ; await pause(LOOK_MS, signal)) {
    const sight = await stepSight(parts);
    const ends = lateSuccesses(sight, await copiedHistories(parts, sight));
    signal.throwIfAborted();
    const before = looks;
    looks = new Map();
    for (const end of ends) {
      const count = (before.get(end.order) ?? 0) + 1;
      looks.set(end.order, count);
      if (count >= LOOKS_MIN) await parts.localPeer.command(end, BY_KITH);
    }
  }
}

async function copiedHistories(
  { histories }: ServerParts,
  { view, servers }: StepSight,
): Promise<readonly string[]> {
  const ids: string[] = [];
  for (const { app } of servers) {
    const id = `server-history:${app.name}`;
    if (view.steps?.get(id)?.tag === 'failed' && (await histories.survey(app.id, 0)).spans.length > 0)
      ids.push(id);
  }
  return ids;
}
