import { messageOf, PlatformError } from '../../../../src/errors.ts';
import { localZone } from '../../../../src/dynos/schedule/local-zone.ts';
import { endOrder, nextMove } from '../../../../src/hosts/upgrades/next-move.ts';
import type { FoundStep } from '../../../../src/hosts/upgrades/upgrade-steps.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { stepSight } from '../../../lib/step-sight.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { catchUp, CutOff, type MajorityParts, untilRejoined } from './majority.ts';
import { PERFORMERS, type ServerParts } from './server-performers.ts';

type Parts = ServerParts &
  MajorityParts & { readonly reconnected: Promise<void>; readonly closing: AbortSignal };

const LOOK_MS = 2_000;

/** Applies the ordered steps, one at a time. */
export async function applySteps(parts: Parts, signal: AbortSignal): Promise<void> {
  const { localPeer } = parts;
  // A host that was off may hold orders that the others have ended.
  await parts.reconnected;
  for (let appliedAt = performance.now(); ;) {
    if (!(await catchUp(parts))) {
      await untilRejoined(parts, signal);
      appliedAt = performance.now();
      continue;
    }
    const sight = await stepSight(parts);
    signal.throwIfAborted();
    const { steps, protection } = localPeer.view();
    // Reading a server's scripts takes time, in which an admin may have chosen otherwise.
    if (steps !== sight.view.steps || protection !== sight.view.protection) continue;
    const move = nextMove(sight, performance.now() - appliedAt, localZone());
    switch (move.tag) {
      case 'rest':
        return;
      case 'wait':
        await pause(LOOK_MS, signal);
        continue;
      case 'cut-off':
        await untilRejoined(parts, signal);
        break;
      case 'end':
        await localPeer.command(endOrder(move.order, move.failure), BY_KITH);
        continue;
      case 'write':
        await localPeer.command(move.command, BY_KITH);
        await localPeer.command(endOrder(move.order, null), BY_KITH);
        break;
      case 'perform': {
        const failure = await perform(parts, move.step, signal);
        if (failure instanceof CutOff || !(await catchUp(parts))) await untilRejoined(parts, signal);
        else await localPeer.command(endOrder(move.order, failure), BY_KITH);
      }
    }
    appliedAt = performance.now();
  }
}

/** Returns why the step has failed, or null. An interruption is not a failure: the duty's next host continues. */
async function perform(parts: Parts, step: FoundStep, signal: AbortSignal): Promise<string | CutOff | null> {
  const performer = PERFORMERS[step.kind];
  if (performer === undefined) return 'Kith cannot apply this step by itself';
  try {
    await performer(parts, step, signal);
    return null;
  } catch (error) {
    if (signal.aborted || parts.closing.aborted) throw error;
    if (error instanceof CutOff) return error;
    const hint = error instanceof PlatformError ? error.hint : undefined;
    return hint === undefined ? messageOf(error) : `${messageOf(error)}. ${hint}`;
  }
}
