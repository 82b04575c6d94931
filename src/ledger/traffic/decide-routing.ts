import { PlatformError } from '../../errors.ts';
import type { ProcessType } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { View } from '../view.ts';
import { domainOfRule, isGuarded, rulesOfKind } from './routing-rules.ts';
import type { RuleChanges } from './traffic-types.ts';
import { OTHER_PORTS_MAX, otherPorts } from './web-ports-of.ts';

/** The router searches an app's rules for each of its requests. */
const RULES_MAX = 500;
/** Every response carries these headers, and many clients and proxies reject a head of more than 16 KiB. */
const HEADER_BYTES_MAX = 8_192;

export function setRouting(fold: Fold, { app: id, changes }: CommandOf<'routing.set'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  const after = new Map(app.routing);
  const changed = Object.entries({ ...replacedLogin(app, changes), ...changes }).filter(
    ([key, value]) => (after.get(key) ?? null) !== value,
  );
  for (const [key, value] of changed) {
    if (value === null) after.delete(key);
    else after.set(key, value);
  }
  const set = changed.filter(([, value]) => value !== null).map(([key]) => key);
  // Removing rules always works, so that it can repair what concurrent writes have left.
  if (set.length > 0) mustFit(fold.view, { ...app, routing: after }, set);
  return routingDrafts(state, Object.fromEntries(changed));
}

/** One op holds all changes, so that no router sees only a part of them. */
export function routingDrafts({ id, routing }: AppState, changes: RuleChanges): readonly OpDraft[] {
  const keys = Object.keys(changes);
  if (keys.length === 0) return [];
  const parents = [...new Set(keys.flatMap((key) => headsOf(routing.get(key))))];
  return [{ parents, body: { kind: 'routing.set', app: id, changes } }];
}

/** Removes the redirect and the paths of a domain. */
export function forgetDomainDrafts(state: AppState, app: App, hostname: string): readonly OpDraft[] {
  const keys = [...app.routing.keys()].filter((key) => domainOfRule(key) === hostname);
  return routingDrafts(state, Object.fromEntries(keys.map((key) => [key, null])));
}

/** An app has one kind of login. The new one replaces the old in the same op, so the app is never open in between. */
function replacedLogin({ routing }: App, changes: RuleChanges): RuleChanges {
  const set = Object.keys(changes).filter((key) => changes[key] !== null);
  if (set.some((key) => key.startsWith('basic-auth:'))) return { 'forward-auth': null };
  const users = set.includes('forward-auth') ? rulesOfKind(routing, 'basic-auth') : [];
  return Object.fromEntries(users.map(([name]) => [`basic-auth:${name}`, null]));
}

function mustFit(view: View, app: App, keys: readonly string[]): void {
  const { name, routing } = app;
  const refuse = (found: string, hint: string): never => {
    throw new PlatformError('invalid_params', `Cannot set the rules of "${name}": ${found}`, { hint });
  };
  if (routing.size > RULES_MAX)
    refuse(`an app can have ${RULES_MAX} rules`, 'Remove some with `kith routing:unset KEY -a APP`');
  if (otherPorts(routing).length > OTHER_PORTS_MAX)
    refuse(`an app can have ${OTHER_PORTS_MAX} more web ports`, `See \`kith routing -a ${name}\``);
  const headerBytes = rulesOfKind(routing, 'header')
    .map((header) => `${header.join(': ')}\r\n`)
    .join('').length;
  if (headerBytes > HEADER_BYTES_MAX)
    refuse(
      `its headers would have ${headerBytes} bytes, and the limit is ${HEADER_BYTES_MAX}`,
      'Shorten them, or remove some with `kith routing:unset header:NAME -a APP`',
    );
  if (routing.has('forward-auth') && rulesOfKind(routing, 'basic-auth').length > 0)
    refuse('it would have both basic-auth and forward-auth', 'Set only one of them');
  if (app.ports.has('web' as ProcessType) && isGuarded(routing)) {
    refuse(
      'every dyno could bypass them through the internal port of web',
      `Close it first: kith ports:close web -a ${name}`,
    );
  }
  for (const key of keys) {
    const domain = domainOfRule(key);
    if (domain === null) continue;
    if (!app.domains.has(domain))
      refuse(
        `"${domain}" is not one of its custom domains`,
        `Add it first: kith domains:add '${domain}' -a ${name}`,
      );
    if (key.startsWith('redirect:') && isInLoop(view, app, domain))
      refuse(`the redirect of "${domain}" would lead back to it`, 'Remove the opposite redirect first');
  }
}

function isInLoop(view: View, app: App, start: string): boolean {
  const seen = new Set<string>();
  for (let domain = start; !seen.has(domain);) {
    seen.add(domain);
    const holder = view.domains.get(domain) ?? app.id;
    const to = (holder === app.id ? app : view.apps.get(holder))?.routing.get(`redirect:${domain}`);
    if (to === undefined) return false;
    domain = URL.parse(to.includes('://') ? to : `http://${to}`)?.hostname ?? '';
    if (domain === start) return true;
  }
  return false;
}
