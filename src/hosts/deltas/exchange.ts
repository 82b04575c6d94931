import type { PeerId } from '../../ids.ts';
import type { Edit, FactsDelta, FactsVersion } from './delta.ts';
import type { History } from './history.ts';
import type { Page } from './pages.ts';

/** The versions that the asker holds of the facts that it wants, by peer. Null if it holds none. */
export type HeldVersions = Readonly<Record<string, FactsVersion | null>>;

/** The sender's facts changed. A large change is only announced, and each peer asks for it. */
export type FactsNews =
  | { readonly t: 'facts-delta'; readonly delta: FactsDelta }
  | { readonly t: 'facts-changed'; readonly version: FactsVersion };

export type FactsMessage =
  | FactsNews
  /** The first message on a link also has `ledger`, a digest of the sender's vector. */
  | { readonly t: 'facts-ask'; readonly id: number; readonly held: HeldVersions; readonly ledger?: string }
  /** Page `n` of the answer to the request `id`, counted from 0. */
  | {
      readonly t: 'facts-page';
      readonly id: number;
      readonly n: number;
      readonly pieces: Page;
      readonly more: boolean;
    }
  | { readonly t: 'facts-next'; readonly id: number; readonly n: number };

/** A request whose answer is not complete. */
export type Asking = {
  readonly id: number;
  /** The page that comes next, and the edits so far of the delta that it continues. */
  readonly n: number;
  readonly edits: readonly Edit[];
  /** When another request may replace this one, in mono ms. */
  readonly until: number;
  /** The peer's facts changed meanwhile, so the answer may be out of date. */
  readonly isOvertaken: boolean;
};

/** An answer with pages that the asker has not requested yet. */
export type Answering = { readonly id: number; readonly pages: readonly Page[] };

/** The transfers of facts in progress: at most one in each direction on a link. */
export type Exchange = {
  readonly history: History;
  readonly asking: ReadonlyMap<PeerId, Asking>;
  readonly answering: ReadonlyMap<PeerId, Answering>;
  readonly lastId: number;
  /** The last request for third peers' facts. */
  readonly neighbour: { readonly peer: PeerId; readonly id: number } | null;
  /** When a new link was last used to compare all facts, in mono ms. */
  readonly comparedAt: number;
};

/** Ids start at a random number, so that a late answer to an earlier run matches no request. */
export function createExchange(seed: number): Exchange {
  return {
    history: [],
    asking: new Map(),
    answering: new Map(),
    lastId: seed >>> 0,
    neighbour: null,
    comparedAt: -Infinity,
  };
}
