/** What a start waits for, through no fault of the app. */
export type StartDelay = 'turn' | 'cpu' | 'disk';

/** The most that such waits add to any time limit. */
export const DELAY_MS_MAX = 30 * 60_000;

const AWAITED: Readonly<Record<string, string>> = {
  turn: 'its turn to start',
  cpu: "its host's CPU",
  disk: "its host's disk",
} satisfies Record<StartDelay, string>;

/** Completes "waiting for". Newer peers may report other delays. */
export function describeDelay(delay: string): string {
  return AWAITED[delay] ?? 'its host';
}

/** Adds the time since an observer's last look to the delay so far, if one of the dynos waits now. */
export function addDelay(
  delayedMs: number,
  dynos: readonly { readonly waiting_for?: string; readonly unreachable?: true }[],
  passedMs: number,
): number {
  const isDelayed = dynos.some((dyno) => dyno.waiting_for !== undefined && dyno.unreachable !== true);
  return isDelayed ? Math.min(DELAY_MS_MAX, delayedMs + passedMs) : delayedMs;
}
