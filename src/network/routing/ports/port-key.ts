import type { Protocol } from '../../../ledger/published-ports/published-types.ts';
import { assertNever } from '../../../step.ts';

export type InternalKey = { readonly tag: 'internal'; readonly number: number };
/** `name` is a key of `RouteTable.services`. */
export type ServiceKey = { readonly tag: 'service'; readonly name: string };
/** One outside port, which may be part of a range. */
export type PublishedKey = {
  readonly tag: 'published';
  readonly protocol: Protocol;
  readonly number: number;
};

/** Identifies a route for traffic that is not HTTP. */
export type PortKey = InternalKey | ServiceKey | PublishedKey;

/** A key as routers exchange it. */
export function writePortKey(key: PortKey): string {
  switch (key.tag) {
    case 'internal':
      return String(key.number);
    case 'service':
      return key.name;
    case 'published':
      return `${key.number}/${key.protocol}`;
    default:
      return assertNever(key);
  }
}

export function parsePortKey(text: string): PortKey {
  const [, digits, protocol] = /^(\d+)(?:\/(tcp|udp))?$/.exec(text) ?? [];
  if (digits === undefined) return { tag: 'service', name: text };
  const number = Number(digits);
  return protocol === undefined
    ? { tag: 'internal', number }
    : { tag: 'published', protocol: protocol as Protocol, number };
}
