import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Link, PublicKey } from '../../ledger/sites/site-types.ts';
import type { Speaker } from './messages.ts';

/** What the other end has proved with signatures. */
export type Proven = {
  readonly key: PublicKey;
  readonly formerKey: PublicKey | null;
  readonly ticket: PublicKey | null;
  readonly isEmpty: boolean;
  readonly speaker?: Speaker | undefined;
};

/** The refused end shows these texts. A final refusal lasts until an admin acts. */
export const REFUSALS = {
  ended: { isFinal: true, text: 'the other cluster has ended the link' },
  stranger: { isFinal: true, text: 'the other cluster accepts neither the key nor the invite of this one' },
  expired: { isFinal: true, text: 'the invite has expired' },
  used: { isFinal: true, text: 'the invite has admitted all its boxes' },
  taken: { isFinal: true, text: 'another cluster has already joined as this site' },
  split: { isFinal: false, text: "the first box must wait until most of the office's hosts are in contact" },
  away: {
    isFinal: false,
    text: "the site's other boxes must be connected before this one can join them. If they are gone, get a new invite with `kith sites:add NAME --replace` at the office",
  },
  busy: { isFinal: false, text: 'the other cluster cannot take the link now' },
} as const;
export type Refusal = keyof typeof REFUSALS;

export type Judgement =
  | { readonly tag: 'welcome' | Refusal }
  | { readonly tag: 'repin'; readonly from: PublicKey }
  | { readonly tag: 'admit'; readonly invite: PublicKey };

export function isPinned({ pin }: Pick<Link, 'pin'>, { key, formerKey }: Proven): boolean {
  return pin !== null && (pin === key || pin === formerKey);
}

/** @param now wall ms. Only the office reads it, and only for an invite */
export function judgeGreeting(
  link: Link,
  proven: Proven,
  peers: readonly PeerStatus[],
  now: number,
): Judgement {
  const { pin, invite } = link;
  if (link.isEnded) return { tag: 'ended' };
  if (pin === proven.key) return { tag: 'welcome' };
  if (pin !== null && pin === proven.formerKey) return { tag: 'repin', from: pin };
  if (invite === null || invite.key !== proven.ticket) return { tag: 'stranger' };
  if (invite.expiresAt < now) return { tag: 'expired' };
  if (!invite.usedBy.includes(proven.key) && invite.usedBy.length >= invite.boxes) return { tag: 'used' };
  if (pin !== null && !(proven.isEmpty && takesSeveralBoxes(link))) return { tag: 'taken' };
  if (pin === null && invite.boxes > 1 && !isLargerSide(peers)) return { tag: 'split' };
  return { tag: 'admit', invite: invite.key };
}

export function takesSeveralBoxes({ purpose, dialler }: Pick<Link, 'purpose' | 'dialler'>): boolean {
  return purpose === 'apps' && dialler === 'site';
}

/** True on one side of a split, so that two boxes cannot both be the first. A host that is `gone` runs no agent. */
function isLargerSide(peers: readonly PeerStatus[]): boolean {
  const running = peers
    .filter(({ verdict }) => verdict !== 'gone')
    .sort((a, b) => (a.peer < b.peer ? -1 : 1));
  const lead = 2 * running.filter(({ verdict }) => verdict === 'alive').length - running.length;
  return lead > 0 || (lead === 0 && running[0]?.verdict === 'alive');
}
