import type { BackOff } from '../../back-off.ts';

/** How long a log drain waits before it tries its receiver again. */
export const DRAIN_RETRY: BackOff = { firstMs: 1_000, maxMs: 300_000 };
