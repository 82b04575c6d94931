/*
 * The ledger holds each routing rule as text, which `src/api/routing/parse-rule.ts` has checked:
 *
 * | Key | Value |
 * |---|---|
 * | `allow`, `allow:PORT`, `deny`, `exempt`, `auth-headers` | A list with commas |
 * | `basic-auth:USER` | The password's hash |
 * | `forward-auth` | A URL, or an app's id and a path |
 * | `timeout`, `idle` | Seconds |
 * | `protocol`, `port:PORT` | `http`, `https` or `auto` |
 * | `https-port` | A port |
 * | `keepalive` | `safe`, `all`, `off` or `STOPPED_REUSE` |
 * | `buffering`, `compression` | `on` or `off` |
 * | `header:NAME` | The header's value. `NAME` is in lower case |
 * | `remove-headers` | A list with commas, in lower case |
 * | `redirect:DOMAIN` | A hostname or a URL |
 * | `path:DOMAIN/PREFIX`, `path:/PREFIX` | An app's id |
 */
import type { AppId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { AuthServer, Gate, Login, PathRule, RoutingRules } from './rule-types.ts';
import type { RuleChanges } from './traffic-types.ts';
import { STOPPED_REUSE } from './stopped-reuse.ts';
import { webPortsOf } from './web-ports-of.ts';
import { hasLogin } from './openings.ts';

type Rules = ReadonlyMap<string, string>;

/** Replaces an auth app that may no longer be used. The login then fails, instead of disappearing. */
const NO_APP = '00000000-0000-0000-0000-000000000000';

export function routingRules(rules: Rules): RoutingRules {
  const [timeout, idle] = [rules.get('timeout'), rules.get('idle')];
  const keepalive = rules.get('keepalive') === STOPPED_REUSE ? 'off' : rules.get('keepalive');
  const ports = webPortsOf(rules);
  const allowAt = rulesOfKind(rules, 'allow').map(([port, list]) => [port, list.split(',')] as const);
  const headers = headersOf(rules);
  const deny = rules.get('deny')?.split(',') ?? [];
  const gate: Gate = {
    allow: rules.get('allow')?.split(',') ?? null,
    ...(allowAt.length === 0 ? {} : { allowAt: Object.fromEntries(allowAt) }),
    ...(deny.length === 0 ? {} : { deny }),
    login: loginOf(rules),
    redirects: rulesOfKind(rules, 'redirect').map(([domain, to]) => ({ domain, to })),
    paths: pathsOf(rules),
  };
  return {
    ...(isGuarded(rules) || gate.redirects.length + gate.paths.length + allowAt.length + deny.length > 0
      ? { gate }
      : {}),
    ...(ports === null ? {} : { ports }),
    ...(headers.length === 0 ? {} : { headers }),
    ...(timeout === undefined ? {} : { timeoutMs: Number(timeout) * 1_000 }),
    ...(idle === undefined ? {} : { idleMs: Number(idle) * 1_000 }),
    ...(keepalive === 'all' || keepalive === 'off' ? { keepalive } : {}),
  };
}

export function compresses({ routing }: App): boolean {
  return routing.get('compression') !== 'off';
}

/** Whether the rules admit only certain visitors. An app with `deny` alone is still public. */
export function isGuarded(rules: Rules): boolean {
  if (rules.size === 0) return false;
  return rules.has('allow') || hasLogin(rules);
}

/** The rules whose key is `KIND:NAME`, as pairs of name and value. */
export function rulesOfKind(rules: Rules, kind: string): readonly (readonly [string, string])[] {
  return [...rules]
    .filter(([key]) => key.startsWith(`${kind}:`))
    .map(([key, value]) => [key.slice(kind.length + 1), value] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

/** The custom domain that a rule belongs to, or null. */
export function domainOfRule(key: string): string | null {
  return /^(?:redirect|path):([^/]+)/.exec(key)?.[1] ?? null;
}

/** The app to which a rule sends requests, or null. */
export function appOfRule(key: string, value: string): AppId | null {
  if (key.startsWith('path:')) return value as AppId;
  const server = key === 'forward-auth' ? authServerOf(value) : null;
  return server?.tag === 'app' ? server.app : null;
}

/** The changes after which the rules send no more requests to these apps. */
export function withoutApps(rules: Rules, apps: readonly AppId[]): RuleChanges {
  return Object.fromEntries(
    [...rules]
      .filter(([key, value]) => apps.some((app) => app === appOfRule(key, value)))
      .map(([key, value]) => [key, key === 'forward-auth' ? value.replace(/^[^/]+/, NO_APP) : null]),
  );
}

/** A header that is both removed and set has the value that is set. */
function headersOf(rules: Rules): NonNullable<RoutingRules['headers']> {
  const usual = (name: string): string => name.replace(/\b[a-z]/g, (letter) => letter.toUpperCase());
  return [
    ...(rules.get('remove-headers')?.split(',') ?? []).map((name) => [name, null] as const),
    ...rulesOfKind(rules, 'header').map(([name, value]) => [usual(name), value] as const),
  ];
}

function loginOf(rules: Rules): Login | null {
  const exempt = rules.get('exempt')?.split(',') ?? [];
  const server = rules.get('forward-auth');
  // Concurrent writes can leave both logins set. Forward auth then wins.
  if (server !== undefined) {
    const headers = rules.get('auth-headers')?.split(',') ?? [];
    return { tag: 'forward', server: authServerOf(server), headers, exempt };
  }
  const users = rulesOfKind(rules, 'basic-auth').map(([name, hash]) => ({ name, hash }));
  return users.length === 0 ? null : { tag: 'basic', users, exempt };
}

function authServerOf(value: string): AuthServer {
  if (/^https?:/.test(value)) return { tag: 'url', url: value };
  const slash = value.indexOf('/');
  return { tag: 'app', app: value.slice(0, slash) as AppId, path: value.slice(slash) };
}

function pathsOf(rules: Rules): readonly PathRule[] {
  return rulesOfKind(rules, 'path')
    .map(([place, app]) => {
      const slash = place.indexOf('/');
      return { domain: place.slice(0, slash), prefix: place.slice(slash), app: app as AppId };
    })
    .sort((a, b) => b.prefix.length - a.prefix.length || b.domain.length - a.domain.length);
}
