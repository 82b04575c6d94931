import type { BodyOf } from '../../../src/api/endpoint.ts';
import { publishedPortEndpoints } from '../../../src/api/endpoints/published-ports.ts';
import {
  publishedPortResource,
  type PublishedPortResource,
  type PublishResult,
} from '../../../src/api/routing/published-port.ts';
import { notFound } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { portClaims, type PortClaim } from '../../../src/ledger/published-ports/port-claims.ts';
import { rangeKey } from '../../../src/ledger/published-ports/port-range.ts';
import { AS_APP, EVERYONE } from '../../../src/ledger/published-ports/published-types.ts';
import { parseNetworks } from '../../../src/api/routing/parse-rule.ts';
import { CHECKS } from './routing.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { problemResource } from '../../../src/monitoring/problems/problem.ts';
import { bypassProblems } from '../../../src/monitoring/problems/checks/ways.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';

export const publishedPortRoutes = [
  route(publishedPortEndpoints.listAll, (request) => ok(allOf(request, request.visibleApps()))),
  route(publishedPortEndpoints.list, (request) => ok(allOf(request, [request.app()]))),
  route(publishedPortEndpoints.publish, publish),
  route(publishedPortEndpoints.unpublish, unpublish),
];

async function publish(
  request: ApiRequest,
  body: BodyOf<typeof publishedPortEndpoints.publish>,
): Promise<Reply<PublishResult>> {
  const { localPeer } = request.api;
  const range = { protocol: body.protocol ?? 'tcp', first: body.port, count: body.count ?? 1 };
  const before = request.app().published.get(rangeKey(range));
  const asked = body.allow == null ? null : parseAllow(body.allow);
  // A port that is open already may be limited, since that closes it on the upgraded hosts.
  if (asked !== null && asked !== EVERYONE && (before?.count ?? 0) < range.count)
    mustHaveFormat(request.view(), FORMAT_WITH_SAFE_DEFAULTS, 'open a port to some networks only');
  const allow = asked ?? (before === undefined ? AS_APP : before.allow);
  // An admin who only opens or limits a port, such as their own way in, must not send it elsewhere.
  const isOnlyAllow = asked !== null && body.inside == null && body.proxy_protocol !== true;
  const kept = isOnlyAllow && before?.type === body.type ? before : undefined;
  await request.command({
    type: 'port.publish',
    app: request.app().id,
    process: body.type,
    ...range,
    inside: kept?.inside ?? body.inside ?? null,
    hasProxyProtocol: kept?.hasProxyProtocol ?? body.proxy_protocol ?? false,
    ...(allow !== undefined && { allow }),
    isForAllHosts: body.all_hosts ?? (asked === null || asked === EVERYONE),
  });
  const examinations = await localPeer.examine({ published: rangeKey(range) });
  const result: PublishResult = {
    ...publishedPortResource(request.view(), mustFind(request, rangeKey(range)), localPeer.peers()),
    problems: [
      ...examinations
        .flatMap(({ problems }) => problems)
        .filter(({ id }) => id.startsWith('published_port_')),
      ...bypassProblems(
        request.view(),
        [],
        (way) => way.tag === 'published_port' && rangeKey(way.port) === rangeKey(range),
      ),
    ].map(problemResource),
  };
  return created(result);
}

function parseAllow(text: string): string {
  if (text === AS_APP || text === EVERYONE) return text;
  return parseNetworks('allow', text, CHECKS, `. Or use only ${EVERYONE}, or ${AS_APP} for the app's rules`);
}

async function unpublish(request: ApiRequest): Promise<Reply<PublishedPortResource>> {
  const claim = mustFind(request, `${request.param('port')}/${request.param('protocol')}`);
  const { protocol, first } = claim.port;
  await request.command({ type: 'port.unpublish', app: claim.app.id, protocol, first });
  return ok(publishedPortResource(request.view(), claim, request.peers()));
}

function mustFind(request: ApiRequest, key: string): PortClaim {
  const { id, name } = request.app();
  const claim = portClaims(request.view()).find(({ app, port }) => app.id === id && rangeKey(port) === key);
  if (claim !== undefined) return claim;
  throw notFound(
    'port',
    `"${name}" has no published port or range that starts at ${key}.`,
    `See \`kith ports -a ${name}\``,
  );
}

function allOf(request: ApiRequest, apps: readonly App[]): readonly PublishedPortResource[] {
  const ids = new Set(apps.map(({ id }) => id));
  return portClaims(request.view())
    .filter(({ app }) => ids.has(app.id))
    .sort((a, b) => a.port.first - b.port.first || a.port.protocol.localeCompare(b.port.protocol))
    .map((claim) => publishedPortResource(request.view(), claim, request.peers()));
}
