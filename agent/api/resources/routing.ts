import { isIP } from 'node:net';
import { mustFindApp } from '../../../src/api/app.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { trafficEndpoints } from '../../../src/api/endpoints/traffic.ts';
import {
  parseAuthServer,
  parseRuleKey,
  parseRuleValue,
  withAddedDenials,
  type RuleChecks,
} from '../../../src/api/routing/parse-rule.ts';
import { routingResource } from '../../../src/api/routing/routing.ts';
import type { RoutingResource } from '../../../src/api/routing/routing.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import { clusterDomain } from '../../../src/ledger/https/cluster-domain.ts';
import { withoutApps } from '../../../src/ledger/traffic/routing-rules.ts';
import { portOf } from '../../../src/lib/outside/ip-address.ts';
import { roleOf } from '../../../src/network/routing/http1/header-role.ts';
import { hashPassword, isPasswordHash, matchesHash } from '../../lib/password-hash.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { namesFor, wayNotes, wayResources } from '../../../src/api/ways/way-resources.ts';
import { openings } from '../../../src/ledger/traffic/openings.ts';
import { mustLeadOutside } from '../must-lead-outside.ts';
import { inheritedBy, withInherited } from '../../../src/ledger/pipelines/review-rules.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';

/** Each takes 50 ms to hash. */
const PASSWORDS_AT_ONCE_MAX = 50;
const LOOKUP_MS = 5_000;

export const CHECKS: RuleChecks = {
  isNetwork(text) {
    const [, base = '', bits = '0'] = /^([^/%]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
    return isIP(base) !== 0 && Number(bits) <= (isIP(base) === 4 ? 32 : 128);
  },
  isOrdinaryHeader: (name) => roleOf(name) === 'ordinary',
  isHopHeader: (name) => roleOf(name) === 'hop',
};

export const routingRoutes = [
  route(trafficEndpoints.routing, (request) => ok(shown(request, false))),
  route(trafficEndpoints.routingWithHashes, (request) => ok(shown(request, true))),
  route(trafficEndpoints.setRouting, update),
];

function shown(request: ApiRequest, hasHashes: boolean): RoutingResource {
  const { api, caller } = request;
  const [view, app, peers] = [request.view(), request.app(), api.localPeer.peers()];
  const routing = routingResource(view, app, api.hostDomain, hasHashes);
  const inherited = inheritedBy(view, app).map(
    ({ rule, from }) =>
      `As a review app, "${app.name}" has the ${rule === 'login' ? rule : `rule ${rule}`} of ${namesFor(caller)(from)}`,
  );
  return {
    ...routing,
    notes: [...inherited, ...wayNotes(view, app, caller, peers), ...routing.notes],
    ways_in: wayResources(view, app, caller, peers),
  };
}

async function update(
  request: ApiRequest,
  { rules }: BodyOf<typeof trafficEndpoints.setRouting>,
): Promise<Reply<RoutingResource>> {
  const entries = Object.entries(withAddedDenials(rules, request.app().routing.get('deny')));
  const isGuest = ([key, value]: readonly [string, string | null]): boolean =>
    key.startsWith('from:') && value === null;
  const parsed = entries
    .filter((entry) => !isGuest(entry))
    .map(([given, value]) => {
      const key = parseRuleKey(given);
      return { key, value: value === null ? null : parseRuleValue(key, value, CHECKS) };
    });
  const passwords = parsed.filter(
    ({ key, value }) => key.startsWith('basic-auth:') && value !== null && !isPasswordHash(value),
  );
  if (passwords.length > PASSWORDS_AT_ONCE_MAX)
    throw new PlatformError(
      'invalid_params',
      `Cannot set more than ${PASSWORDS_AT_ONCE_MAX} passwords at once`,
    );
  const guests = entries.filter(isGuest).map(([key]) => mustFindGuest(request, key.slice('from:'.length)));
  const changes: Record<string, string | null> = {};
  for (const { key, value } of parsed)
    changes[key] = value === null ? null : await storedValue(request, key, value);
  const { id, name, routing: before } = request.app();
  const applied = (): App['routing'] => withInherited(request.view(), request.app()).routing;
  const appliedBefore = applied();
  await request.command({ type: 'routing.set', app: id, changes });
  for (const guest of guests) await request.command({ type: 'routing.set', ...guest });
  const warnings = openings(name, appliedBefore, applied());
  const absent = Object.keys(changes).filter((key) => changes[key] === null && !before.has(key));
  return ok({
    ...shown(request, false),
    ...(warnings.length > 0 && { warnings }),
    ...(absent.length > 0 && { not_set: absent }),
  });
}

/** An app's operator may end another app's use of it, without any right on that app. */
function mustFindGuest(
  request: ApiRequest,
  name: string,
): { app: AppId; changes: ReturnType<typeof withoutApps> } {
  const host = request.app();
  const guest = request.view().names.has(name) ? mustFindApp(request.view(), name) : null;
  const changes = withoutApps(guest?.routing ?? new Map(), [host.id]);
  if (guest !== null && Object.keys(changes).length > 0) return { app: guest.id, changes };
  throw new PlatformError('not_found', `No app ${JSON.stringify(name)} sends requests to "${host.name}"`, {
    hint: `See \`kith routing -a ${host.name}\``,
  });
}

/** After a theft, an unchanged password keeps its hash, and so stays on the list of exposed secrets. */
async function hashOf(request: ApiRequest, key: string, password: Buffer): Promise<string> {
  const before = request.view().thefts && request.app().routing.get(key);
  return before !== undefined && (await matchesHash(password, before))
    ? before
    : await hashPassword(password);
}

async function storedValue(request: ApiRequest, key: string, value: string): Promise<string> {
  if (key.startsWith('basic-auth:'))
    return isPasswordHash(value) ? value : await hashOf(request, key, Buffer.from(value));
  if (key.startsWith('path:')) return otherApp(request, key, value);
  if (key !== 'forward-auth') return value;
  const server = parseAuthServer(value);
  if (!(server instanceof URL)) return otherApp(request, key, server.app) + server.path;
  const app = appAt(request, server);
  if (app !== undefined) return otherApp(request, key, app) + server.pathname + server.search;
  const place = { host: server.hostname, port: portOf(server) };
  await mustLeadOutside(request, place, AbortSignal.timeout(LOOKUP_MS));
  return server.href;
}

/** The app of this cluster at a URL. A request from outside would lose the headers that describe the original one. */
function appAt(request: ApiRequest, { hostname, port }: URL): AppId | undefined {
  const view = request.view();
  const [, name = '', suffix = ''] = /^([^.]+)\.(.+)$/.exec(hostname) ?? [];
  const suffixes = ['localhost', clusterDomain(view.https), request.api.hostDomain];
  const named = suffixes.includes(suffix) ? view.names.get(name) : undefined;
  return named ?? (port === '' ? view.domains.get(hostname) : undefined);
}

/** The rule lets requests reach the other app under a new name, so it needs the right to add a domain there. */
function otherApp(request: ApiRequest, key: string, name: string): AppId {
  const { id } = request.appNamed(name, 'operate');
  if (id !== request.app().id) return id;
  throw new PlatformError('invalid_params', `${key} must name another app than "${request.app().name}"`);
}
