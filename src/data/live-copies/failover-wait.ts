import { failoverChoice } from '../../ledger/protection/opt-outs.ts';
import type { View } from '../../ledger/view.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';

/** How long a mirror waits for a silent writer. The patient wait outlasts a reboot of a host or of a switch. */
export const WAIT_MS = { fast: 30_000, patient: 300_000 } as const;
/** A mirror that was further behind than this always waits patiently. */
export const FAST_LAG_MS_MAX = 10_000;

/** The wait that the settings ask for. The one in force is `Roles.waitMs`. Tied volumes share it. */
export function wantedWaitMs(view: View, owned: OwnedVolume): number {
  const isChosen = tiedVolumes(view, owned).some(({ volume }) => failoverChoice(volume) === 'own');
  return WAIT_MS[isChosen ? 'fast' : (view.protection?.pace ?? 'fast')];
}

/** How long a writer runs without the other voters. The rest covers clocks that are 5% off, and 2 s for the kill. */
export function leaseMsOf(waitMs: number): number {
  return (waitMs * 5) / 6;
}
