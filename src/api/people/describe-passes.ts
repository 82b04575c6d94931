import type { AccessChange, PassResource } from './pass.ts';
import type { IssuerResource } from './issuer.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';

/** A host or user, as `kith tokens` and the API select it. */
export type Origin = { readonly kind: 'peer' | 'user'; readonly name: string };

const NAMED_MAX = 8;

export function issuedPath({ kind, name }: Origin): `/kith/issued/${'peers' | 'users'}/${string}` {
  return `/kith/issued/${kind}s/${encodeURIComponent(name)}`;
}

export function describeIssuer(issuer: IssuerResource | null): string {
  if (issuer === null) return '';
  const through = `${issuer.user ?? 'unknown'} on ${issuer.peer.name}`;
  if (issuer.with === null) return through;
  const { type, id } = issuer.with;
  return `${through}, with ${type === 'password' || type === 'link' ? `a ${type}` : `${type} ${id.slice(0, 8)}`}`;
}

/** For example, `2 tokens of ada@example.com, 1 invite`. */
export function namePasses(passes: readonly PassResource[]): string {
  const counts = new Map<string, { readonly pass: PassResource; readonly count: number }>();
  for (const pass of passes) {
    const key = `${pass.type} ${pass.user}`;
    counts.set(key, { pass, count: (counts.get(key)?.count ?? 0) + 1 });
  }
  const groups = [...counts.values()];
  const names = groups
    .slice(0, NAMED_MAX)
    .map(({ pass: { type, user, issued_by }, count }) =>
      type === 'host-token'
        ? `the token on the disk of ${issued_by?.peer.name}`
        : `${count} ${type}${count === 1 ? '' : 's'}${user === null ? '' : ` of ${user}`}`,
    );
  const more = groups.slice(NAMED_MAX).reduce((sum, { count }) => sum + count, 0);
  return [...names, ...(more > 0 ? [`and ${more} more`] : [])].join(', ');
}

export function hostTokenHint(id: string): string {
  return `Give yourself and your scripts another token with \`kith tokens:create USER --role admin\`. Then run \`kith tokens:revoke ${id}\``;
}

export function issuedHint({ kind, name }: Origin): string {
  const word = shellQuote(name);
  return kind === 'peer'
    ? `See \`kith tokens --peer ${word}\`. If you no longer trust that access, revoke it with \`kith tokens:revoke --peer ${word}\``
    : `See \`kith tokens --issued-by ${word}\`. If you no longer trust that access, revoke it with \`kith tokens:revoke --issued-by ${word}\``;
}

/** What an admin has to know after a removal. */
export function describeRemaining(
  { remaining }: Pick<AccessChange, 'remaining'>,
  origin: Origin,
): readonly { readonly message: string; readonly hint: string }[] {
  const warnings = remaining
    .filter(({ type }) => type === 'host-token')
    .map(({ id, issued_by }) => ({
      message: `The admin token on the disk of ${origin.name} still works, because ${issued_by?.user == null ? 'it is from an earlier version of Kith and may be your only login' : 'you are using it'}`,
      hint: hostTokenHint(id),
    }));
  const others = remaining.filter(({ type }) => type !== 'host-token');
  if (others.length === 0) return warnings;
  const message = `Access that came from ${origin.name} still works: ${namePasses(others)}`;
  return [...warnings, { message, hint: issuedHint(origin) }];
}
