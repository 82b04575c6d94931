// Preloaded into the processes that follow a `ShiftedClock`.
const { readFileSync } = require('node:fs');

const READ_EVERY_MS = 20;
const file = process.env.LAB_CLOCK_FILE;
const trueWall = Date.now;
const trueMono = performance.now.bind(performance);
let shifts = { wallMs: 0, monoMs: 0 };
let readAt = -Infinity;

function current() {
  if (trueMono() - readAt < READ_EVERY_MS) return shifts;
  readAt = trueMono();
  try {
    shifts = JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    // A sandbox hides the file, or its lab has ended.
  }
  return shifts;
}

const monoMsAtStart = current().monoMs;
performance.now = () => trueMono() + current().monoMs - monoMsAtStart;
Date.now = () => trueWall() + current().wallMs;
globalThis.Date = new Proxy(Date, {
  construct: (target, args, kind) => Reflect.construct(target, args.length === 0 ? [Date.now()] : args, kind),
});
// Libraries recognize a date by its constructor.
Object.assign(Date.prototype, { constructor: Date });
