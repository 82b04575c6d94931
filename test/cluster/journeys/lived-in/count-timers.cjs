/*
 * Loaded into an agent and its side processes. It counts their timers by the line that set them, and writes the counts
 * of each period to TIMER_COUNTS/PID. A period is a number of ticks, so a busy machine stretches it like all other timers.
 * It also lists what they send over TLS, which carries the mesh.
 */
const { createHook } = require('node:async_hooks');
const { renameSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { TLSSocket } = require('node:tls');
const { isMainThread } = require('node:worker_threads');

const TICK_MS = 100;
const PERIOD_TICKS = 100;
/** The frames of Node, and of the functions in `agent/lib/waiting` that set timers for others. */
const SHARED = /node:|<anonymous>\)|at (?:wait|every|Timeout\.turn|pause)\b/;
const REPEATING = /at (?:setInterval|every|Timeout\.turn)\b/;
/** In CBOR: the key `t`, the length of a short text, and the text. */
const TAG = /at([c-w])([a-z-]{3,})/;

const file = join(process.env.TIMER_COUNTS, `${process.pid}`);
const timers = new Map();
let wakeUps = [];
let sends = [];
let ticks = 0;
let began = performance.now();

function tick() {
  ticks += 1;
  // Node reports the timers that have ended only after this turn.
  if (ticks % PERIOD_TICKS === 0) setImmediate(report);
}

function report() {
  const intervals = [...timers.values()].filter(({ repeats }) => repeats).map(({ place }) => place);
  const [period, ms] = [ticks / PERIOD_TICKS, performance.now() - began];
  writeFileSync(`${file}.draft`, JSON.stringify({ period, ms, wakeUps, sends, intervals }));
  renameSync(`${file}.draft`, file);
  wakeUps = [];
  sends = [];
  began += ms;
}

function write(data, ...rest) {
  const [, length, text] = TAG.exec(Buffer.from(data.slice(0, 100)).toString('latin1')) ?? [];
  sends.push([text?.slice(0, length.codePointAt(0) - 0x60) ?? 'streams', data.length]);
  return Object.getPrototypeOf(TLSSocket.prototype).write.call(this, data, ...rest);
}

function init(id, type, trigger) {
  if (type !== 'Timeout') return;
  const frames = new Error('A timer').stack.split('\n').slice(2);
  const caller = frames.findIndex((frame) => !SHARED.test(frame));
  // From its second turn on, the stack of an `every` no longer shows who began it.
  const place = frames[caller] ?? timers.get(trigger)?.place ?? 'Node';
  const repeats = frames.slice(0, caller === -1 ? undefined : caller).some((frame) => REPEATING.test(frame));
  timers.set(id, { place: place.replace(/^ +at |file:.*?\/(?=agent\/)/g, ''), repeats });
}

function before(id) {
  if (timers.has(id)) wakeUps.push(timers.get(id).place);
}

if (isMainThread) {
  TLSSocket.prototype.write = write;
  setInterval(tick, TICK_MS).unref();
  createHook({ init, before, destroy: (id) => timers.delete(id) }).enable();
}
