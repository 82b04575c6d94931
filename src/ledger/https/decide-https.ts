import { PlatformError } from '../../errors.ts';
import type { OpId } from '../../ids.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { View } from '../view.ts';
import { clusterDomain, hookFor } from './cluster-domain.ts';
import { mustNotReserveHeldNames } from '../zones/must-not-be-reserved.ts';

/** Stands in for the op of a setting that is only being checked. */
const UNWRITTEN = { by: '' as OpId, setAt: 0 };

export function setDomain({ state, view }: Fold, { domain }: CommandOf<'https.set'>): readonly OpDraft[] {
  if (domain.isOn && domain.name !== clusterDomain(view.https)) mustNotRedirectDomains(view, domain.name);
  mustNotReserveHeldNames(view, { domain: { ...domain, ...UNWRITTEN } });
  if (domain.isOn && domain.authority === null) mustBeAbleToOrder(view, domain.name);
  return [{ parents: headsOf(state.https.domain), body: { kind: 'https.set', domain } }];
}

export function setHook({ state, view }: Fold, { hook }: CommandOf<'acme.dns'>): readonly OpDraft[] {
  if (hook === null && view.https.hook === null) return [];
  if (hook !== null) mustNotReserveHeldNames(view, { hook: { ...hook, ...UNWRITTEN } });
  return [{ parents: headsOf(state.https.hook), body: { kind: 'acme.dns', hook } }];
}

export function issueWildcard(fold: Fold, { wildcard }: CommandOf<'https.issue'>): readonly OpDraft[] {
  if (fold.view.https.domain?.by !== wildcard.ask)
    throw new PlatformError('conflict', 'The cluster domain changed while its certificate was ordered');
  return [
    { parents: headsOf(fold.state.https.wildcard), body: { kind: 'https.issue', wildcard } },
    ...failWildcard(fold, { type: 'https.fail', failure: null }),
  ];
}

/** Records a failure unless it equals the last one. */
export function failWildcard(
  { state, view }: Fold,
  { failure }: CommandOf<'https.fail'>,
): readonly OpDraft[] {
  const known = view.https.failure;
  const isKnown =
    known?.duty === failure?.duty &&
    known?.reason === failure?.reason &&
    known?.notBefore === failure?.notBefore;
  return isKnown ? [] : [{ parents: headsOf(state.https.failure), body: { kind: 'https.fail', failure } }];
}

/** `APP.DOMAIN` takes precedence over a custom domain of the same name. */
function mustNotRedirectDomains(view: View, domain: string): void {
  for (const [name, id] of view.names) {
    const holder = view.domains.get(`${name}.${domain}`);
    if (holder === undefined || holder === id) continue;
    throw new PlatformError(
      'conflict',
      `"${name}.${domain}" would move from the app "${view.apps.get(holder)?.name}" to "${name}"`,
      {
        hint: `Rename "${name}", remove that custom domain, or use a subdomain such as apps.${domain}`,
      },
    );
  }
}

function mustBeAbleToOrder({ acme, https }: View, domain: string): void {
  const refusal = (cause: string, hint: string): PlatformError =>
    new PlatformError('invalid_params', `Cannot order a certificate for "*.${domain}": ${cause}`, { hint });
  if (acme === null)
    throw refusal(
      'this cluster has no account with a certificate authority',
      'Create one: kith certs:issuer:set EMAIL --agree',
    );
  if (hookFor(https.hook, domain) === null)
    throw refusal('no DNS hook manages the domain', `Set one: kith certs:dns:set ${domain} --webhook URL`);
}
