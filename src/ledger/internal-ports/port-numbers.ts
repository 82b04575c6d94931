import { hash } from 'node:crypto';
import type { AppId, ProcessType } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import { compareHlc, type Hlc } from '../hlc.ts';
import { oneAfterAnother, settleClaims, type LastingClaim } from '../lasting-claims.ts';
import type { InternalPortState } from './fold-port.ts';
import { PORT_NUMBER_MAX, PORT_NUMBER_MIN } from './port-types.ts';

/** The process type that an internal port belongs to. */
export type InternalPortHolder = { readonly app: AppId; readonly type: ProcessType };

/** Internal port assignments, indexed by number and by process type. */
export type PortNumbers = {
  readonly holders: ReadonlyMap<number, InternalPortHolder>;
  readonly ofApp: ReadonlyMap<AppId, ReadonlyMap<ProcessType, number>>;
  /** The last number of each type, including types whose port is now closed. */
  readonly had: ReadonlyMap<AppId, ReadonlyMap<ProcessType, number>>;
  /** The last holder of each number that was used and is now free, in the order of closing. */
  readonly closed: ReadonlyMap<number, InternalPortHolder>;
  /** When a number was last claimed or released, or null if never. */
  readonly latest: Hlc | null;
};

export const NO_PORT_NUMBERS: PortNumbers = {
  holders: new Map(),
  ofApp: new Map(),
  had: new Map(),
  closed: new Map(),
  latest: null,
};

/** How many hashed numbers to try before scanning for a free one. The first is almost always free. */
const TRIES = 16;
const COUNT = PORT_NUMBER_MAX - PORT_NUMBER_MIN + 1;

/** `isLast` marks the type's latest write. */
type NumberClaim = LastingClaim<number> & { readonly port: InternalPortHolder; readonly isLast: boolean };

/**
 * Assigns each internal port a unique number. If two peers assigned the same number concurrently, the earlier port
 * keeps it and the later gets a free one. The later port keeps that number even if the one it wanted becomes free,
 * because config vars refer to it.
 */
export function assignPortNumbers(apps: readonly AppState[]): PortNumbers {
  const settled = settleClaims(apps.flatMap(claimsOf), ({ port }: NumberClaim, isTaken) =>
    freeNumber(port, (number) => !isTaken(number)),
  );
  const holders = new Map<number, InternalPortHolder>();
  const ofApp = new Map<AppId, Map<ProcessType, number>>();
  const had = new Map<AppId, Map<ProcessType, number>>();
  // Claims are sorted oldest first, so `had` ends up with each type's last number.
  for (const [{ port, isLast, until }, number] of settled) {
    note(had, port, number);
    if (!isLast || until !== null) continue;
    holders.set(number, port);
    note(ofApp, port, number);
  }
  return { holders, ofApp, had, closed: closedNumbers(settled, holders), latest: latestWrite(apps) };
}

function closedNumbers(
  settled: ReadonlyMap<NumberClaim, number>,
  holders: PortNumbers['holders'],
): PortNumbers['closed'] {
  const last = new Map([...settled].map(([claim, number]) => [number, claim]));
  // A slow clock can date an app's destruction before the opening of its port.
  const endOf = ({ hlc, until }: NumberClaim): Hlc =>
    until !== null && compareHlc(until, hlc) > 0 ? until : hlc;
  return new Map(
    [...last]
      .filter(([number]) => !holders.has(number))
      .sort(([m, a], [n, b]) => compareHlc(endOf(a), endOf(b)) || m - n)
      .map(([number, { port }]) => [number, port]),
  );
}

function latestWrite(apps: readonly AppState[]): Hlc | null {
  let latest: Hlc | null = null;
  for (const { ports } of apps)
    for (const { writes } of ports.values())
      for (const { hlc } of writes) if (latest === null || compareHlc(hlc, latest) > 0) latest = hlc;
  return latest;
}

function note(
  numbers: Map<AppId, Map<ProcessType, number>>,
  { app, type }: InternalPortHolder,
  number: number,
): void {
  numbers.set(app, (numbers.get(app) ?? new Map<ProcessType, number>()).set(type, number));
}

/**
 * Picks the number for a port being opened. Clients of a closed port keep sending their passwords to its number, and no
 * clock can tell when they stop. The order is therefore: the port's previous number, a number that was never used, one
 * of the requester's closed numbers, and only then the number that has been closed longest.
 * @param isTheirs whether the requester may take over from this holder
 */
export function numberFor(
  { holders, had, closed }: PortNumbers,
  port: InternalPortHolder,
  isTheirs: (holder: InternalPortHolder) => boolean,
): number | null {
  const own = had.get(port.app)?.get(port.type);
  if (own !== undefined && closed.get(own)?.app === port.app) return own;
  return (
    freeNumber(port, (number) => !holders.has(number) && !closed.has(number)) ??
    closed.entries().find(([, holder]) => isTheirs(holder))?.[0] ??
    closed.keys().next().value ??
    null
  );
}

/** Picks a free number deterministically from the app and process type. Returns null if all are taken. */
export function freeNumber(
  { app, type }: InternalPortHolder,
  isFree: (number: number) => boolean,
): number | null {
  // Each type tries its own sequence of numbers, so one conflict does not cascade to other types.
  for (let attempt = 0; attempt < TRIES; attempt += 1) {
    const drawn = hash('sha256', `${app}/${type}/${attempt}`, 'buffer').readUInt32BE() % COUNT;
    if (isFree(PORT_NUMBER_MIN + drawn)) return PORT_NUMBER_MIN + drawn;
  }
  for (let number = PORT_NUMBER_MIN; number <= PORT_NUMBER_MAX; number += 1) {
    if (isFree(number)) return number;
  }
  return null;
}

function claimsOf(owner: AppState): readonly NumberClaim[] {
  const { id: app, created, ports } = owner;
  if (created === null) return [];
  return [...ports].flatMap(([type, state]) => claimsOfType({ app, type }, state, owner));
}

/** The numbers requested for a type, oldest first. */
function claimsOfType(
  port: InternalPortHolder,
  { number: [last], writes }: InternalPortState,
  owner: AppState,
): readonly NumberClaim[] {
  if (last === undefined) return [];
  const all = oneAfterAnother(writes, last);
  return all.flatMap(({ id, hlc, value }, at) => {
    if (value === null) return [];
    const until = endOfClaim(owner, hlc, all[at + 1]?.hlc);
    return [
      { id, hlc, value, holder: `${port.app}/${port.type}`, until, port, isLast: at === all.length - 1 },
    ];
  });
}

/** A destruction frees the number, and a restore claims it anew. */
function endOfClaim(
  { destroyed, trash: { ends, wasRestored } }: AppState,
  from: Hlc,
  next?: Hlc,
): Hlc | null {
  if (!wasRestored) return next ?? ends[0] ?? null;
  if (next === undefined) return destroyed ? (ends.at(-1) ?? null) : null;
  return ends.find((end) => compareHlc(from, end) < 0 && compareHlc(end, next) < 0) ?? next;
}
