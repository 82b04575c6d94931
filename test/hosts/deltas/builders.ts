import type { DynoFact } from '../../../src/facts.ts';

export function dynoFact(n: number, change: Partial<DynoFact> = {}): DynoFact {
  return {
    slot: `app/web/${n}`,
    dyno: `dyno-${n}`,
    app: 'app',
    type: 'web',
    index: n + 1,
    release: 'release',
    generation: 'g',
    claimedAt: { ms: 1, n },
    phase: 'up',
    since: 1,
    size: 'Basic',
    command: 'serve',
    port: 5_000,
    crashes: 0,
    ...change,
  } as DynoFact;
}
