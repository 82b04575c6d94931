// Preloaded into the processes that follow a `ShiftedClock`.
const { readFileSync } = require('node:fs');
const files = require('node:fs/promises');
const { syncBuiltinESMExports } = require('node:module');

const READ_EVERY_MS = 20;
const file = process.env.LAB_CLOCK_FILE;
const trueWall = Date.now;
const trueMono = performance.now.bind(performance);
let shifts = { wallMs: 0, monoMs: 0, moves: [] };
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

// A new blob or an unfinished file of a database's history would otherwise look old enough to delete.
const trueStat = files.stat;
files.stat = async (path, options) => {
  const found = await trueStat(path, options);
  if (/\/(blobs|history)\//.test(String(path)) && options?.bigint !== true && found.mtimeMs <= trueWall() + 1)
    found.mtimeMs += current().moves.findLast(({ at }) => at <= found.mtimeMs)?.wallMs ?? 0;
  return found;
};
syncBuiltinESMExports();
