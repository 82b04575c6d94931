import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { notFound, type PlatformError } from '../../errors.ts';
import type { DynoFact, DynoPhase, OneOffFact } from '../../facts.ts';
import type { DynoId, PeerId, ReleaseId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { appRef, type AppRef } from '../app.ts';
import { DEFAULT_SIZE } from '../../dyno-sizes.ts';
import { releaseUuid } from '../../lib/names/uuids.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { peerRef } from '../peer-names.ts';
import { isCanaryIndex } from '../../ledger/traffic/canary-dynos.ts';
import type { ReplicaFact } from '../../lib/reports/replica.ts';
import type { TypeMounts } from './type-mounts.ts';
import { nameApp } from '../../lib/text/name-app.ts';

export type DynoResource = {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly command: string;
  readonly size: string;
  readonly state: string;
  readonly app: AppRef;
  readonly release: { readonly id: string; readonly version: number };
  readonly attach_url: string | null;
  /** Kith extension: the peer that runs the dyno. Both fields are empty for an `idle` dyno. */
  readonly peer: { readonly id: string; readonly name: string };
  /** Kith extensions: consecutive crashes, and the last exit (`exited with status 1`). */
  readonly crashes: number;
  readonly last_end: string | null;
  /** Kith extension, present if the last exit of a dyno other than web had the status 0. */
  readonly ended?: true;
  /** Kith extension, present while a health check does not pass: the cause and the check's output. */
  readonly check_problem?: string;
  /** Kith extensions, present if `check_problem`, or `last_end`, says that the check did not pass in time. */
  readonly overdue?: true;
  readonly ended_overdue?: true;
  /** Kith extension, present if Kith has seen why the dyno does not serve: the cause and its cure, for people. */
  readonly hint?: string;
  /** Kith extension, present while a busy host delays the start: `turn`, `cpu` or `disk`. */
  readonly waiting_for?: string;
  /** The dyno runs until the next release is on its host. `problem` is why the latest download failed. */
  readonly next_release?: { readonly problem: string | null };
  /** Kith extension, present while the dyno's host does not answer. `state` is then the last one known. */
  readonly unreachable?: true;
  /** Kith extension, present if a release, restart or changed setting is about to replace or stop the dyno. */
  readonly outdated?: true;
  /** Kith extension, present while a web dyno is up but gets no visitors, because another release serves. */
  readonly standby?: true;
  /** Kith extension, present on a one-off dyno. Its `type` may be one of the formation, but it fills no slot. */
  readonly one_off?: true;
  /** Kith extension, in the response that creates a one-off dyno: the app's volumes that it does not get. */
  readonly unmounted?: readonly TypeMounts[];
  /** Kith extension, present only on a canary's dynos. */
  readonly canary?: true;
  /** Kith extensions, present on a database server with a follower. `closed` marks a primary that admits no clients. */
  readonly role?: ReplicaFact['role'];
  readonly closed?: true;
  readonly created_at: string;
  readonly updated_at: string;
};

/** A dyno that a live peer reports running. */
export type RunningDyno = {
  readonly dyno: DynoId;
  readonly name: string;
  readonly type: string;
  /** Null for a one-off. */
  readonly index: number | null;
  readonly command: string;
  readonly size: string | null;
  readonly state: string;
  readonly release: ReleaseId;
  readonly since: number;
  readonly peer: PeerId;
  readonly crashes: number;
  readonly lastEnd: string | null;
  readonly hasEnded?: true | undefined;
  readonly wasOverdue?: true | undefined;
  readonly isOverdue?: true | undefined;
  readonly port?: number | null;
  readonly isUnreachable?: boolean;
  readonly checkProblem?: string | undefined;
  readonly delay?: string | undefined;
  readonly hint?: string | undefined;
  readonly slugWait?: string | undefined;
  readonly replica?: ReplicaFact | undefined;
};

export type UnplacedResource = {
  readonly dyno: string;
  readonly reason: string;
  /** Present while the dyno waits for a lease, and needs no help. */
  readonly starts_soon?: true;
};

// Heroku's clients know `starting`, `up`, `crashed`, `idle` and `down`. They print other states verbatim.
const STATES: Readonly<Record<DynoPhase, string>> = {
  fetching: 'starting',
  starting: 'starting',
  up: 'up',
  draining: 'stopping',
  stopping: 'stopping',
  crashed: 'crashed',
};

/** An app's dynos, sorted by type and number. Skips dead peers but not unreachable ones, which may still run dynos. */
export function runningDynos(app: App, peers: readonly PeerStatus[]): readonly RunningDyno[] {
  const found: RunningDyno[] = [];
  for (const { peer, verdict, facts } of peers) {
    if (facts === null || verdict === 'down' || verdict === 'gone') continue;
    for (const fact of dynosByApp(facts).get(app.id) ?? [])
      found.push({
        ...fromDyno(peer, fact, facts.ends?.[fact.slot]),
        slugWait: fact.phase === 'up' ? facts.slugWaits?.[fact.dyno] : undefined,
        checkProblem: facts.checkProblems?.[fact.dyno],
        replica: fact.replica,
        delay: fact.delay,
        hint: fact.hint,
        hasEnded: fact.hasEnded,
        wasOverdue: fact.wasOverdue,
        isOverdue: fact.isOverdue,
        port: fact.port,
        isUnreachable: verdict === 'unreachable',
      });
    for (const fact of facts.oneOffs) if (fact.app === app.id) found.push(fromOneOff(peer, fact));
  }
  return found.sort(
    (a, b) =>
      compare(a.type, b.type) ||
      (a.index ?? 0) - (b.index ?? 0) ||
      compare(a.name, b.name) ||
      a.since - b.since ||
      compare(a.dyno, b.dyno),
  );
}

export function dynoResource(
  view: View,
  app: App,
  dyno: RunningDyno,
  attachUrl: string | null = null,
): DynoResource {
  return {
    id: dyno.dyno,
    name: dyno.name,
    type: dyno.type,
    command: dyno.command,
    size: dyno.size ?? DEFAULT_SIZE.name,
    state: dyno.state,
    app: appRef(app),
    release: { id: releaseUuid(dyno.release), version: app.releases.get(dyno.release)?.number ?? 0 },
    attach_url: attachUrl,
    peer: peerRef(view, dyno.peer),
    crashes: dyno.crashes,
    last_end: dyno.lastEnd,
    ...(dyno.hasEnded && { ended: true }),
    ...(dyno.wasOverdue && { ended_overdue: true }),
    ...(dyno.isOverdue && { overdue: true }),
    ...(dyno.slugWait === undefined ? {} : { next_release: { problem: dyno.slugWait || null } }),
    ...(dyno.checkProblem === undefined ? {} : { check_problem: dyno.checkProblem }),
    ...(dyno.hint === undefined ? {} : { hint: nameApp(dyno.hint, app.name) }),
    ...(dyno.delay === undefined ? {} : { waiting_for: dyno.delay }),
    ...(dyno.isUnreachable === true ? { unreachable: true } : {}),
    ...(dyno.index === null ? { one_off: true } : {}),
    ...(isCanaryIndex(dyno.index ?? 0) ? { canary: true } : {}),
    ...(dyno.replica === undefined ? {} : { role: dyno.replica.role }),
    ...(dyno.replica?.role === 'primary' && !dyno.replica.isOpen ? { closed: true } : {}),
    created_at: isoTime(dyno.since),
    updated_at: isoTime(dyno.since),
  };
}

/** Finds dynos by id or name, newest last. Two dynos share a name while one replaces the other. */
export function findDynos(dynos: readonly RunningDyno[], idOrName: string): readonly RunningDyno[] {
  return dynos.filter((dyno) => dyno.dyno === idOrName || dyno.name === idOrName);
}

export function dynoNotFound(app: App, idOrName: string): PlatformError {
  return notFound(
    'dyno',
    `Couldn't find the dyno "${idOrName}" of "${app.name}".`,
    'List running dynos with `kith ps -a APP`',
  );
}

function fromDyno(peer: PeerId, fact: DynoFact, lastEnd: string | null = null): RunningDyno {
  const { dyno, type, index, command, size, release, since, crashes } = fact;
  const state = STATES[fact.phase];
  const name = `${type}.${index}`;
  return { dyno, name, type, index, command, size, state, release, since, peer, crashes, lastEnd };
}

function fromOneOff(peer: PeerId, fact: OneOffFact): RunningDyno {
  const { dyno, name, command, size, release, since } = fact;
  const type = name.slice(0, name.lastIndexOf('.'));
  const ends = { crashes: 0, lastEnd: null };
  return { dyno, name, type, index: null, command, size, state: fact.phase, release, since, peer, ...ends };
}

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
