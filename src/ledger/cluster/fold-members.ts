import type { PeerId } from '../../ids.ts';
import { compareStamps } from '../hlc.ts';
import { parentsFirst, type FoldOp, type OpOf } from '../fold-op.ts';
import { headsOf, writtenBy, type Register } from '../register.ts';
import type { Member } from './cluster-types.ts';

export type MemberOp = OpOf<'cluster.found' | 'member.admit' | 'member.remove'>;

/** Which peers may write, computed from the membership ops alone. */
export type Membership = {
  readonly ops: readonly MemberOp[];
  readonly founding: OpOf<'cluster.found'> | null;
  readonly members: ReadonlyMap<PeerId, Member>;
  /** Peer that used each invite first. */
  readonly invitesUsed: ReadonlyMap<string, PeerId>;
  /** For each removed peer, the last sequence number per epoch that still counts. */
  readonly cuts: ReadonlyMap<PeerId, Readonly<Record<string, number>>>;
};

export function nobody(): Membership {
  return { ops: [], founding: null, members: new Map(), invitesUsed: new Map(), cuts: new Map() };
}

/** Returns null unless the op is a membership op. */
export function asMemberOp(op: FoldOp): MemberOp | null {
  if (op.reading.tag !== 'body') return null;
  const { body } = op.reading;
  const isAboutMembers =
    body.kind === 'cluster.found' || body.kind === 'member.admit' || body.kind === 'member.remove';
  return isAboutMembers ? { ...op, body } : null;
}

/** Whether the op's author was admitted, and was not removed before writing it. */
export function isInGoodStanding(
  membership: Pick<Membership, 'members' | 'cuts'>,
  op: Pick<FoldOp, 'author' | 'epoch' | 'seq'>,
): boolean {
  if (!membership.members.has(op.author)) return false;
  const cut = membership.cuts.get(op.author);
  return cut === undefined || op.seq <= (cut[op.epoch] ?? -1);
}

/**
 * Computes the membership from all membership ops. The right to admit and remove depends on earlier admissions and
 * removals, so every peer evaluates the ops in the same order: parents first, then authors closer to the founder. That
 * way a peer cannot outrank the one that admitted it by setting its clock back. An op counts if its author is in good
 * standing at its turn. Skipped ops are retried until a pass makes no progress.
 */
export function judgeMembers(ops: readonly MemberOp[]): Membership {
  const founding = ops.filter(isFounding).sort(compareStamps)[0] ?? null;
  if (founding === null) return { ...nobody(), ops };
  const court = new Court(founding);
  let open: readonly MemberOp[] = causalOrder(ops, seniority(ops, founding.author));
  for (;;) {
    const skipped = open.filter((op) => !court.hear(op));
    if (skipped.length === open.length) break;
    open = skipped;
  }
  return { ops, founding, members: court.members, invitesUsed: court.invitesUsed(), cuts: court.cuts };
}

/** Accumulates the membership, one op at a time. */
class Court {
  readonly members = new Map<PeerId, Member>();
  readonly cuts = new Map<PeerId, Readonly<Record<string, number>>>();
  readonly #registers = new Map<PeerId, Register<MemberOp['body']>>();
  readonly #uses: OpOf<'member.admit'>[] = [];

  constructor(founding: OpOf<'cluster.found'>) {
    this.#write(founding.author, founding);
  }

  /** Applies the op if its author is in good standing. Returns whether it was applied. */
  hear(op: MemberOp): boolean {
    const { body } = op;
    if (body.kind === 'cluster.found' || !isInGoodStanding(this, op)) return false;
    if (body.kind === 'member.remove' && !this.members.has(body.peer)) return false;
    if (body.kind === 'member.admit') this.#uses.push({ ...op, body });
    this.#write(body.peer, op);
    return true;
  }

  invitesUsed(): ReadonlyMap<string, PeerId> {
    const latestFirst = this.#uses.toSorted(compareStamps).toReversed();
    return new Map(
      latestFirst.flatMap(({ body }) => (body.invite === null ? [] : [[body.invite, body.peer]])),
    );
  }

  #write(peer: PeerId, op: MemberOp): void {
    const register = writtenBy(op, this.#registers.get(peer), op.body);
    this.#registers.set(peer, register);
    const winner = register[0];
    if (winner === undefined) return;
    const isRemoved = winner.value.kind === 'member.remove';
    const known = this.members.get(peer);
    this.members.set(peer, {
      peer,
      name: winner.value.kind === 'member.remove' ? (known?.name ?? '') : winner.value.name,
      state: isRemoved ? 'removed' : 'member',
      heads: headsOf(register),
      since: winner.hlc,
      ...('isAfterPorts' in winner.value && { isAfterPorts: true }),
    });
    if (isRemoved) this.cuts.set(peer, widestCut(register));
    else this.cuts.delete(peer);
  }
}

/** Merges the cuts of concurrent removals: an op still counts if any remover had seen it. */
function widestCut(register: Register<MemberOp['body']>): Readonly<Record<string, number>> {
  const cut: Record<string, number> = {};
  for (const { value } of register) {
    if (value.kind !== 'member.remove') continue;
    for (const [epoch, seq] of Object.entries(value.cut)) cut[epoch] = Math.max(cut[epoch] ?? -1, seq);
  }
  return cut;
}

function isFounding(op: MemberOp): op is OpOf<'cluster.found'> {
  return op.body.kind === 'cluster.found' && op.seq === 0 && op.parents.length === 0;
}

/** The length of the shortest chain of admissions from the founder to each peer. */
function seniority(ops: readonly MemberOp[], founder: PeerId): ReadonlyMap<PeerId, number> {
  const guests = new Map<PeerId, PeerId[]>();
  for (const { author, body } of ops) {
    if (body.kind === 'member.admit') guests.set(author, [...(guests.get(author) ?? []), body.peer]);
  }
  const ranks = new Map([[founder, 0]]);
  for (const [host, rank] of ranks) {
    for (const guest of guests.get(host) ?? []) if (!ranks.has(guest)) ranks.set(guest, rank + 1);
  }
  return ranks;
}

/** Parents first; else by rank, time and id. */
function causalOrder(ops: readonly MemberOp[], ranks: ReadonlyMap<PeerId, number>): readonly MemberOp[] {
  const rankOf = (op: MemberOp) => ranks.get(op.author) ?? Number.MAX_SAFE_INTEGER;
  return parentsFirst(ops.toSorted((a, b) => rankOf(a) - rankOf(b) || compareStamps(a, b)));
}
