import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import { releaseOfDuty } from '../../src/ledger/releases/outcomes/launch-duties.ts';
import { beginWatch, stepLaunch } from '../../src/peer/outcomes/step-launch.ts';
import { pause } from '../lib/waiting/pause.ts';

/** A push waits during the first minute. A failed release may be watched for weeks. */
const LOOKS = { earlyMs: 100, lateMs: 2_000, lateAfterMs: 60_000 } as const;

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'unplaced' | 'command'>;
  readonly config: { readonly steadyMs: number };
};

/** The worker of a `launch` duty. It runs until the release is live or replaced. */
export async function judgeLaunch(
  { localPeer, config: { steadyMs } }: Parts,
  duty: Duty,
  signal: AbortSignal,
): Promise<void> {
  let watch = beginWatch(performance.now());
  while (!signal.aborted) {
    const view = localPeer.view();
    const found = releaseOfDuty(view, duty);
    if (found === null) return;
    const sight = { ...found, view, peers: localPeer.peers(), unplaced: localPeer.unplaced(), steadyMs };
    const { state, effects } = stepLaunch(watch, sight, performance.now());
    watch = state;
    for (const command of effects) await localPeer.command(command, { user: 'kith', request: null });
    await pause(watch.lookedAt - watch.beganAt < LOOKS.lateAfterMs ? LOOKS.earlyMs : LOOKS.lateMs, signal);
  }
}
