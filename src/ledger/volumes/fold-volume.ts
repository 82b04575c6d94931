import type { BackupId, VolumeId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import type { FoldOp } from '../fold-op.ts';
import { compareStamps } from '../hlc.ts';
import type { OpBodyOf } from '../op.ts';
import { headsOf, writtenBy, type Register } from '../register.ts';
import type { Backup, KeptBackup, Volume, VolumeBody, VolumeHold } from './volume-types.ts';
import type { Recovery, RecoveryProgress } from './recovery-types.ts';
import type { Replication } from './roles-types.ts';
import { newestRoles, overruledSeats, rolesView, withRoles, type RoleLines } from './fold-roles.ts';
import { gapsAfterRoles, gapsAfterWish, hasOpenGap, NO_GAPS, type LeaseGaps } from './lease-gaps.ts';
import type { MirrorWish } from './mirror-types.ts';
import { isSameSealed } from '../same-sealed.ts';
import type { Sealed } from '../values.ts';
import type { Home } from './home-types.ts';
import { lastCopies, NO_SUCCESSION, withMove, type Succession } from './succession.ts';
import { returningPlaces } from './holders.ts';

export type VolumeMove = Pick<OpBodyOf<'volume.move'>, 'to' | 'from' | 'recovery' | 'awaited' | 'handover'>;

/**
 * A volume's registers. `moved` and `hold` have a single writer at any time: the peer that has the volume according to
 * the ledger. One op transfers both the volume and the right to write. A home peer that timed out may write a late
 * duplicate of the create op, so the initial location counts only until the first move.
 */
export type VolumeState = {
  readonly created: Register<Pick<Volume, 'name' | 'place' | 'links'>>;
  readonly moved: Register<VolumeMove>;
  /** By `progressKey`. */
  readonly progress: ReadonlyMap<string, Register<RecoveryProgress>>;
  /** Copies that their peers have confirmed to be on disk. */
  readonly ready: ReadonlySet<string>;
  readonly mount: Register<OpBodyOf<'volume.mount'>['mount']>;
  /** Every mount that it has had, as `TYPE:PATH`, sorted. */
  readonly mounts?: readonly string[];
  readonly hold: Register<VolumeHold | null>;
  readonly backups: ReadonlyMap<BackupId, Register<KeptBackup | null>>;
  readonly replication: Register<Replication>;
  /** Every secret that `replication` has had, sorted. Absent while there was only one. */
  readonly secrets?: readonly Sealed[];
  readonly roles: RoleLines;
  readonly mirror: Register<MirrorWish>;
  readonly mirrorRoles: RoleLines;
  readonly leaseGaps: LeaseGaps;
  readonly succession: Succession;
  readonly home?: Register<Home>;
  readonly silence: Register<boolean>;
  /** The moves that repeat a change of primary. Each has the copy that it left, if that was by a switch. */
  readonly echoes: Register<string | null>;
  readonly destroyed: boolean;
  /** The copies that its destroy ops name. */
  readonly givenUp?: ReadonlySet<string>;
};

const NEW: VolumeState = {
  created: [],
  moved: [],
  progress: new Map(),
  ready: new Set(),
  mount: [],
  hold: [],
  backups: new Map(),
  replication: [],
  roles: new Map(),
  mirror: [],
  mirrorRoles: new Map(),
  leaseGaps: NO_GAPS,
  succession: NO_SUCCESSION,
  silence: [],
  echoes: [],
  destroyed: false,
};

/** The ops that change a volume itself. A share is part of the app that mounts it. */
export type OwnVolumeBody = Exclude<VolumeBody, { kind: 'volume.share' }>;

export function applyVolume(state: VolumeState = NEW, op: FoldOp, body: OwnVolumeBody): VolumeState {
  switch (body.kind) {
    case 'volume.create': {
      const { name, place, links } = body;
      return { ...state, created: writtenBy(op, state.created, { name, place, ...(links && { links }) }) };
    }
    case 'volume.mount': {
      const keys = [body.mount, ...state.mount.map(({ value }) => value)].flatMap((each) =>
        each === null ? [] : `${each.type}:${each.path}`,
      );
      const mounts = [...new Set([...(state.mounts ?? []), ...keys])].sort();
      return { ...state, mounts, mount: writtenBy(op, state.mount, body.mount) };
    }
    case 'volume.hold':
      return { ...state, hold: writtenBy(op, state.hold, body.why) };
    case 'volume.move': {
      const { to, from, recovery, awaited, handover, isEcho } = body;
      const succession = withMove(state.succession, op.author, body);
      if (isEcho === true)
        return {
          ...state,
          succession,
          echoes: writtenBy(op, state.echoes, body.cause === 'switch' ? from.copy : null),
        };
      const value = {
        to,
        from,
        ...(recovery && { recovery }),
        ...(awaited && { awaited }),
        ...(handover && { handover }),
      };
      return { ...state, succession, moved: writtenBy(op, state.moved, value) };
    }
    case 'volume.ready': {
      const ready = new Set([...state.ready, body.copy]);
      if (body.progress === undefined) return { ...state, ready };
      const key = progressKey(body.copy, body.progress);
      const register = writtenBy(op, state.progress.get(key), body.progress);
      return { ...state, ready, progress: new Map(state.progress).set(key, register) };
    }
    case 'volume.backup': {
      const { backup, kept } = body;
      const register = writtenBy(op, state.backups.get(backup), kept);
      return { ...state, backups: new Map(state.backups).set(backup, register) };
    }
    case 'volume.replicate': {
      const { secret } = body.wish;
      const known = state.secrets ?? state.replication.slice(0, 1).map(({ value }) => value.secret);
      const secrets = [secret, ...known.filter((each) => !isSameSealed(each, secret))].sort((a, b) =>
        Buffer.compare(a, b),
      );
      return {
        ...state,
        ...(secrets.length > 1 && { secrets }),
        replication: writtenBy(op, state.replication, body.wish),
      };
    }
    case 'volume.roles':
      return { ...state, roles: withRoles(state.roles, { base: body.base, roles: body.roles, by: op.id }) };
    case 'volume.mirror':
      return {
        ...state,
        mirror: writtenBy(op, state.mirror, body.wish),
        leaseGaps: gapsAfterWish(state.leaseGaps, op, body.wish),
      };
    case 'volume.mirror-roles':
      return {
        ...state,
        mirrorRoles: withRoles(state.mirrorRoles, { base: body.base, roles: body.roles, by: op.id }),
        leaseGaps: gapsAfterRoles(state.leaseGaps, op, body),
      };
    case 'volume.silence':
      return { ...state, silence: writtenBy(op, state.silence, body.isSilenced) };
    case 'volume.home':
      return { ...state, home: writtenBy(op, state.home, body.home) };
    case 'volume.destroy':
      return {
        ...state,
        destroyed: true,
        ...(body.copies && { givenUp: new Set([...(state.givenUp ?? []), ...body.copies]) }),
      };
    default:
      return assertNever(body);
  }
}

/** Builds the view of the volumes, without destroyed ones. */
export function toVolumes(states: ReadonlyMap<VolumeId, VolumeState>): ReadonlyMap<VolumeId, Volume> {
  const shown = new Map<VolumeId, Volume>();
  for (const [id, state] of states) {
    const created = state.created.at(-1);
    const [moved] = state.moved;
    const [mount] = state.mount;
    const [hold] = state.hold;
    const [wish] = state.replication;
    const formerSecrets = state.secrets?.filter((each) => !isSameSealed(each, wish?.value.secret ?? null));
    // A user's choice beats what the policy wrote without knowing of it.
    const mirror =
      state.mirror.find(({ value }) => value.inherits === undefined) ??
      state.mirror.find(({ value }) => value.inherits === 'failover') ??
      state.mirror[0];
    const home = state.home?.find(({ value }) => value.cause === 'chosen') ?? state.home?.[0];
    const base = moved?.id ?? 'created';
    const roles = newestRoles(state.mirrorRoles, base);
    if (state.destroyed || created === undefined) continue;
    const place = moved?.value.to ?? created.value.place;
    const isAfterMove = mirror && moved && compareStamps(mirror, moved) > 0;
    const hasLeaseGap =
      mirror?.value.failover === 'auto' && hasOpenGap(state.leaseGaps, headsOf(state.mirror), base);
    const recovery = moved && unfinishedRecovery(state, moved.value);
    const seats = rolesView(state.roles, base);
    const [echo] = state.echoes;
    const hasLed = echo && seats.roles?.cause === 'switch' && echo.value === seats.roles.follower?.copy;
    const overruled = new Set([
      ...lastCopies(state.succession, state.ready).filter((copy) => copy !== (seats.place ?? place).copy),
      ...overruledSeats(state.roles, base, moved?.value.from, state.succession.abandoned),
    ]);
    shown.set(id, {
      id,
      name: created.value.name,
      createdAt: created.hlc.ms,
      place,
      ...(created.value.links && { links: created.value.links }),
      from: moved?.value.from ?? null,
      ready: state.ready.has(place.copy),
      mount: mount === undefined || mount.value === null ? null : { ...mount.value, by: mount.id },
      hold: hold?.value ?? null,
      heldBy: hold === undefined || hold.value === null ? null : hold.id,
      ...(recovery && { recovery }),
      ...(moved?.value.awaited && !state.ready.has(place.copy) && { awaited: moved.value.awaited }),
      ...(wish && {
        replication: { ...wish.value, base, by: wish.id, ...(formerSecrets && { formerSecrets }) },
      }),
      ...(mirror && {
        mirror: {
          ...mirror.value,
          base,
          by: mirror.id,
          ...(roles && { roles }),
          ...(isAfterMove && { isAfterMove }),
          ...(hasLeaseGap && { hasLeaseGap }),
        },
      }),
      ...(moved?.value.handover && { handover: { ...moved.value.handover, at: moved.hlc.ms } }),
      ...(state.silence[0]?.value === true && { isSilenced: true }),
      ...(home && { home: { ...home.value, by: home.id } }),
      ...(overruled.size > 0 && { overruled: [...overruled].sort() }),
      ...(hasLed && { followerLedUntil: echo.hlc.ms }),
      ...seats,
    });
  }
  return shown;
}

export function progressKey(copy: string, progress: RecoveryProgress): string {
  return `${copy} ${progress === 'locked' ? progress : progress.addon}`;
}

function unfinishedRecovery({ progress }: VolumeState, { to, recovery }: VolumeMove): Recovery | undefined {
  if (recovery === undefined) return undefined;
  const databases = recovery.databases.map((planned) => {
    const latest = progress.get(progressKey(to.copy, planned))?.[0]?.value;
    return latest === undefined || latest === 'locked' ? planned : latest;
  });
  if (databases.every(({ stage }) => stage === 'open')) return undefined;
  return { ...recovery, databases, isLocked: progress.has(progressKey(to.copy, 'locked')) };
}

/** Tombstones with names. The files of these volumes may be deleted, but those of an unknown volume may not. */
export function destroyedVolumes(states: ReadonlyMap<VolumeId, VolumeState>): ReadonlyMap<VolumeId, string> {
  return new Map(
    [...states].flatMap(([id, { destroyed, created }]) =>
      destroyed ? [[id, created.at(-1)?.value.name ?? id] as const] : [],
    ),
  );
}

/** See `App.formerMounts`. */
export function toFormerMounts(
  states: ReadonlyMap<VolumeId, VolumeState>,
  shares: ReadonlyMap<string, Register<unknown>>,
): { readonly formerMounts?: readonly string[] } {
  const former = [
    ...states
      .values()
      .flatMap(({ mounts = [], mount: [now] }) =>
        mounts.filter((key) => now?.value == null || key !== `${now.value.type}:${now.value.path}`),
      ),
    ...shares.entries().flatMap(([key, [now]]) => (now?.value === null ? [key] : [])),
  ];
  return former.length === 0 ? {} : { formerMounts: former.sort() };
}

/** What a volume would be if it had not been destroyed. */
export function lastViewOf(id: VolumeId, state: VolumeState): Volume | undefined {
  return toVolumes(new Map([[id, { ...state, destroyed: false }]])).get(id);
}

/** The copies that a user gives up by destroying the volume now. */
export function copiesInUse(volume: Volume): readonly string[] {
  return returningPlaces(volume).map(({ copy }) => copy);
}

/** See `App.sparedCopies`. An older agent's destroy op names no copies, and counts for the current ones. */
export function toSparedCopies(
  states: ReadonlyMap<VolumeId, VolumeState>,
  isAppDestroyed: boolean,
  givenUpWithApp: ReadonlySet<string> | undefined,
): { readonly sparedCopies?: readonly string[] } {
  const spared = [...states].flatMap(([id, state]) => {
    const volume = state.destroyed || isAppDestroyed ? lastViewOf(id, state) : undefined;
    if (volume === undefined) return [];
    const givenUp = (state.destroyed ? state.givenUp : givenUpWithApp) ?? new Set(copiesInUse(volume));
    return [volume.place.copy, ...(volume.overruled ?? [])].filter((copy) => !givenUp.has(copy));
  });
  return spared.length === 0 ? {} : { sparedCopies: spared.sort() };
}

/** Builds the view of the backups, including those of destroyed volumes. */
export function toBackups(states: ReadonlyMap<VolumeId, VolumeState>): ReadonlyMap<BackupId, Backup> {
  const shown = new Map<BackupId, Backup>();
  for (const [volume, { created, backups }] of states) {
    const name = created.at(-1)?.value.name;
    if (name === undefined) continue;
    for (const [id, [kept]] of backups) {
      if (kept?.value != null) shown.set(id, { id, volume, name, hlc: kept.hlc, ...kept.value });
    }
  }
  return shown;
}
