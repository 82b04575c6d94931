import { remembered } from '../../lib/collections/remembered.ts';
import type { OpId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import { compareStamps } from '../hlc.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Link, LinkFields, LinkKey, OrderPiece, SiteId, Sites, StoredOrder } from './site-types.ts';

type Registers = { readonly [Field in keyof LinkFields]?: Register<LinkFields[Field]> };
/** Two hosts may store the same order at once. Each copy is named after its first op. */
type Copy = { readonly number: number; readonly copy: string };

type LinkState = {
  readonly registers: Registers;
  readonly order: (StoredOrder & Copy) | null;
  /** The pieces of newer orders that are not complete yet. */
  readonly pieces: readonly (OrderPiece & Copy)[];
};

export type SitesState = {
  readonly links: ReadonlyMap<SiteId, LinkState>;
  readonly keys: readonly (LinkKey & { readonly id: OpId })[];
};

export const NO_SITES: SitesState = { links: new Map(), keys: [] };
const NO_LINK: LinkState = { registers: {}, order: null, pieces: [] };

const compareText = (a: string, b: string): number => Number(a > b) - Number(a < b);
const compareCopies = (a: Copy, b: Copy): number => a.number - b.number || compareText(a.copy, b.copy);

export function applyKey(state: SitesState, { id }: FoldOp, key: LinkKey): SitesState {
  const keys = [...state.keys, { ...key, id }];
  return { ...state, keys: keys.sort((a, b) => b.generation - a.generation || compareText(a.id, b.id)) };
}

export function applyFields(
  state: SitesState,
  op: FoldOp,
  site: SiteId,
  fields: Partial<LinkFields>,
): SitesState {
  const link = state.links.get(site) ?? NO_LINK;
  const written = Object.entries(fields).map(([field, value]) => [
    field,
    writtenBy<unknown>(op, link.registers[field as keyof LinkFields], value),
  ]);
  const registers = { ...link.registers, ...(Object.fromEntries(written) as Registers) };
  return { ...state, links: new Map(state.links).set(site, { ...link, registers }) };
}

/** The complete order with the highest number wins. No clock has a say. */
export function applyPiece(state: SitesState, op: FoldOp, site: SiteId, body: OrderPiece): SitesState {
  const link = state.links.get(site) ?? NO_LINK;
  const added = { ...body, copy: op.parents[0] ?? op.id };
  if (link.order !== null && compareCopies(added, link.order) <= 0) return state;
  const pieces = [...link.pieces, added].sort((a, b) => compareCopies(a, b) || a.index - b.index);
  const own = pieces.filter((each) => compareCopies(each, added) === 0).map(({ piece }) => piece);
  const { number, hash, basis, copy } = added;
  const change =
    own.length < body.count
      ? { pieces }
      : {
          order: { number, hash, basis, copy, pieces: own },
          pieces: pieces.filter((each) => compareCopies(each, added) > 0),
        };
  return { ...state, links: new Map(state.links).set(site, { ...link, ...change }) };
}

/** Keeps the identity of links that have not changed. */
const shown = new WeakMap<LinkState, Link>();

export const toSites = remembered((state: SitesState): Sites => {
  const oldestFirst = [];
  for (const [id, link] of state.links) {
    const terms = link.registers.terms?.[0];
    if (terms !== undefined) oldestFirst.push({ id, link, terms });
  }
  oldestFirst.sort((a, b) => compareStamps(a.terms, b.terms));
  const named = new Map<string, Link>();
  const ended = new Map<SiteId, Link>();
  for (const { id, link, terms } of oldestFirst) {
    const made = shown.get(link) ?? toLink(id, terms.value, link);
    shown.set(link, made);
    // Both sides of a split, or two offices, may have chosen the same name.
    const name = named.has(made.name) ? `${made.name}-${id.slice(0, 8)}` : made.name;
    if (made.isEnded) ended.set(id, made);
    else named.set(name, name === made.name ? made : { ...made, name });
  }
  const sorted = [...named.values()].sort((a, b) => compareText(a.name, b.name));
  return { links: new Map(sorted.map((link) => [link.id, link])), ended, keys: state.keys };
});

function toLink(id: SiteId, terms: LinkFields['terms'], { registers, order }: LinkState): Link {
  const { pin = [], isEnded = [] } = registers;
  const replacement = registers.replacement?.[0]?.value;
  return {
    id,
    ...terms,
    // A write that ends trust wins over concurrent ones.
    pin: pin.some(({ value }) => value === null) ? null : (pin[0]?.value ?? null),
    isEnded: isEnded.some(({ value }) => value),
    addresses: registers.addresses?.[0]?.value ?? [],
    invite: registers.invite?.[0]?.value ?? null,
    ticket: registers.ticket?.[0]?.value ?? null,
    overrules: registers.overrules?.[0]?.value ?? null,
    ...(replacement !== undefined && { replacement }),
    order,
    ...(order !== null && { orderNumber: order.number }),
  };
}
