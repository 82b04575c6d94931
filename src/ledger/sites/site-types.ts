import type { OpId, PeerId } from '../../ids.ts';
import type { Sealed } from '../values.ts';

/** Identifies a link, and is the same in both of its clusters. */
export type SiteId = string;

export const PURPOSES = ['apps', 'entrance', 'backups'] as const;
export type Purpose = (typeof PURPOSES)[number];

export const SIDES = ['office', 'site'] as const;
export type Side = (typeof SIDES)[number];

export type SiteLink = {
  readonly id: SiteId;
  /** The name that the office gave the site. */
  readonly name: string;
  readonly purpose: Purpose;
  /** Which end this cluster is. */
  readonly side: Side;
  /** At a site, once it has an order. Each new order has a higher number. */
  readonly orderNumber?: number;
};

/** An Ed25519 public key, written like the id of a peer. */
export type PublicKey = PeerId;

/** Proves this cluster's identity on all its links. */
export type LinkKey = {
  readonly key: PublicKey;
  readonly secret: Sealed;
  readonly generation: number;
  /** The removals of hosts that came before this key. */
  readonly after: readonly OpId[];
};

export type LinkTerms = Pick<SiteLink, 'name' | 'purpose' | 'side'> & {
  readonly dialler: Side;
  /** The host that restored the cluster over this link. */
  readonly heir?: PeerId;
};

export type SiteInvite = {
  /** The token holds the private key. */
  readonly key: PublicKey;
  /** The link key that the token tells boxes to trust. */
  readonly office: PublicKey;
  readonly expiresAt: number;
  readonly boxes: number;
  readonly usedBy: readonly PublicKey[];
};

/** Each field is a separate register. */
export type LinkFields = {
  readonly terms: LinkTerms;
  /** The other cluster's link key. Null at the office until a box has joined. */
  readonly pin: PublicKey | null;
  /** Where the dialler finds the other cluster, as `HOST:PORT`. The office stores only what an admin gave. */
  readonly addresses: readonly string[];
  /** At the office. */
  readonly invite: SiteInvite | null;
  /** At a site: the invite's private key. */
  readonly ticket: Sealed | null;
  /** At the office: the number of an order that an admin has allowed it to replace with an older state. */
  readonly overrules: number | null;
  /** At the office, once an admin has replaced the boxes: the newest backup then, and whether to open without it. */
  readonly replacement?: { readonly backupAt: number | null; readonly isEmpty: boolean };
  readonly isEnded: boolean;
};

/** How many ops of each of the office's logs an order was derived from. */
export type Basis = Readonly<Record<string, number>>;
export type OrderStamp = { readonly number: number; readonly hash: string; readonly basis: Basis };
/** An order can be larger than an op, so it is sealed in pieces. */
export type StoredOrder = OrderStamp & { readonly pieces: readonly Sealed[] };

export type Link = SiteLink & LinkTerms & Omit<LinkFields, 'terms'> & { readonly order: StoredOrder | null };

export type Sites = {
  /** Sorted by name. */
  readonly links: ReadonlyMap<SiteId, Link>;
  readonly ended: ReadonlyMap<SiteId, Link>;
  /** The current key comes first. The others stay, because an absent cluster may still pin one. */
  readonly keys: readonly LinkKey[];
};

export type OrderPiece = OrderStamp & {
  readonly index: number;
  readonly count: number;
  readonly piece: Sealed;
};

export type SiteBody =
  | ({ readonly kind: 'site.key' } & LinkKey)
  | ({ readonly kind: 'site.set'; readonly site: SiteId } & Partial<LinkFields>)
  | ({ readonly kind: 'site.order'; readonly site: SiteId } & OrderPiece);

export type SiteCommand =
  /** A spare key comes from another ledger, and does not replace the current one. */
  | ({ readonly type: 'site.key'; readonly isSpare?: boolean } & Omit<LinkKey, 'generation'>)
  | { readonly type: 'site.set'; readonly site: SiteId; readonly fields: Partial<LinkFields> }
  /** Counts a box against the invite. The first box's key is pinned. */
  | {
      readonly type: 'site.admit';
      readonly site: SiteId;
      readonly invite: PublicKey;
      readonly box: PublicKey;
    }
  | { readonly type: 'site.repin'; readonly site: SiteId; readonly from: PublicKey; readonly to: PublicKey }
  | {
      readonly type: 'site.order';
      readonly site: SiteId;
      /** The number of the order that this one replaces, or 0. */
      readonly follows: number;
      readonly order: StoredOrder;
    };
