const JUMP_MS = 3_000;

/** Preloaded into an agent. The time of day jumps between being right and being off by LAB_CLOCK_MS. */
const trueNow = Date.now;
const offsetMs = Number(process.env['LAB_CLOCK_MS'] ?? 0);
Date.now = (): number => trueNow() + (Math.floor(trueNow() / JUMP_MS) % 2) * offsetMs;
