import { serverKind } from '../../../src/lib/databases/engines.ts';
import { seesAllApps } from '../../../src/api/access.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { historyEndpoints } from '../../../src/api/endpoints/history.ts';
import { mustFindAddon } from '../../../src/api/addons/find-addon.ts';
import { mustFindApp } from '../../../src/api/app.ts';
import { historyLoss, type HistoryResource, type RollbackResource } from '../../../src/api/data/history.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { mergePeriods, outOfReach, periodWith } from '../../../src/data/wal-history/periods.ts';
import { limitsOf, storedBytes } from '../../../src/data/wal-history/retention.ts';
import { SKEW_MS_MIN } from '../../../src/clock-skew.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { backupTargetText } from '../../../src/ledger/backups/describe-backup.ts';
import { keepsHistory } from '../../../src/ledger/wal-history/history-duties.ts';
import { DEFAULT_HISTORY, NO_HISTORY } from '../../../src/ledger/wal-history/history-types.ts';
import { parseTime } from '../../../src/lib/text/zoned-time.ts';
import { closeSignal } from '../../lib/waiting/close-signal.ts';
import { type ApiRequest, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { ownAddon } from './addon-data.ts';
import { seenAddon } from './addons.ts';
import { rewritableTargetOf } from './backup-schedules.ts';

export const historyRoutes = [
  route(historyEndpoints.info, async (request) =>
    ok(await resource(request, serverOf(request, request.param('provider')))),
  ),
  route(historyEndpoints.set, set),
  route(historyEndpoints.ofAddon, ofAddon),
  route(historyEndpoints.rollback, rollBack),
];

async function set(
  request: ApiRequest,
  asked: BodyOf<typeof historyEndpoints.set>,
): Promise<Reply<HistoryResource>> {
  const server = serverOf(request, request.param('provider'));
  const before = request.view().histories.get(server.id)?.target;
  const target =
    asked.target && (await request.api.backups.withRegion(rewritableTargetOf(request, asked.target, before)));
  if (target != null) {
    await request.api.backups.prepare(target);
    await request.api.histories.check(target);
  }
  const old = request.view().histories.get(server.id) ?? DEFAULT_HISTORY;
  const hasLimits = asked.days !== undefined || asked.budget_mb !== undefined;
  const loss = hasLimits ? historyLoss(await resource(request, server), asked) : null;
  const wish = {
    isOn: asked.enabled ?? true,
    target: target === undefined ? old.target : target,
    days: asked.days === undefined ? old.days : (asked.days ?? DEFAULT_HISTORY.days),
    budgetMiB: asked.budget_mb === undefined ? old.budgetMiB : asked.budget_mb,
  };
  await request.command({ type: 'history.set', app: server.id, wish });
  return ok({ ...(await resource(request, server)), ...(loss !== null && { notes: [loss] }) });
}

/** Collaborators do not learn where the cluster keeps its backups. */
async function ofAddon(request: ApiRequest): Promise<Reply<HistoryResource>> {
  const addon = seenAddon(request);
  const whole = await resource(request, serverOf(request, addon.service), addon.createdAt);
  return ok(seesAllApps(request.caller) ? whole : { ...whole, target: null, locations: [], problems: [] });
}

async function rollBack(
  request: ApiRequest,
  asked: BodyOf<typeof historyEndpoints.rollback>,
): Promise<Reply<RollbackResource>> {
  const { api, response } = request;
  const gone = closeSignal(response);
  const from = ownAddon(request, 'operate');
  const into = asked.into == null ? null : destination(request, from, asked.into);
  const { id: server } = serverOf(request, from.service);
  if (!keepsHistory(request.view(), server))
    throw new PlatformError('conflict', `Cannot roll back "${from.name}": its server keeps no history`, {
      hint: 'An admin can start one with `kith pg:history:set days=7`. For earlier data, see `kith backups`',
    });
  const now = Date.now() + asked.client_ahead_ms;
  const { at, zone } = parseTime(asked.to, asked.time_zone, now);
  const { spans, faults } = await api.histories.survey(
    server,
    asked.client_ahead_ms,
    at > now + SKEW_MS_MIN ? undefined : at,
  );
  const found = periodWith(spans, at);
  // A clock that was ahead may have dated the add-on. The scratch server then decides whether the database existed.
  const createdAt = from.createdAt > Date.now() ? 0 : from.createdAt + asked.client_ahead_ms;
  if (found === undefined || at < createdAt)
    throw outOfReach(
      mergePeriods(spans, createdAt),
      { at, now, createdAt, zone },
      seesAllApps(request.caller) ? faults : [],
    );
  let loadAt: number | null = null;
  if (into !== null) {
    using watch = api.openStreams.watch(request.grant('operate', from.app));
    // A user who leaves cancels a rollback in place. Another add-on is still filled, so that it does not stay empty.
    const signal = into.id === from.id ? AbortSignal.any([gone, watch.signal]) : watch.signal;
    loadAt = await api.histories.rollBack({ server, from, into, found, at }, signal);
  }
  return ok({
    to: new Date(at).toISOString(),
    time_zone: zone,
    into: into && { id: into.id, name: into.name },
    undo_to: loadAt === null ? null : new Date(loadAt + asked.client_ahead_ms).toISOString(),
    server_ahead_ms: found.span.from + found.span.skewMs - found.from,
  } satisfies RollbackResource);
}

/** Another app's users must not get the data. */
function destination(request: ApiRequest, from: Addon, name: string): Addon {
  const into = mustFindAddon(request.view(), mustFindApp(request.view(), from.app), name);
  if (into.app !== from.app || into.service !== from.service)
    throw new PlatformError('invalid_params', `"${name}" is not a PostgreSQL database of the same app`);
  if (into.id !== from.id) ownAddon(request, 'deploy');
  return ownAddon(request, 'operate', into);
}

function serverOf(request: ApiRequest, provider: string): App {
  const id = serverKind(provider)?.engine === 'postgresql' ? request.api.addons.serverApp(provider) : null;
  if (id !== null) return mustFindApp(request.view(), id);
  throw notFound(
    'server',
    `Kith runs no PostgreSQL server for "${provider}", so there is no history`,
    'See `kith providers`',
  );
}

async function resource(request: ApiRequest, { id, name }: App, since: number = 0): Promise<HistoryResource> {
  const { histories, localPeer } = request.api;
  const { spans, faults } = await histories.survey(id, 0);
  const view = request.view();
  const history = view.histories.get(id) ?? NO_HISTORY;
  return {
    server: { id, name },
    enabled: history.isOn,
    target: history.target && backupTargetText(view, history.target),
    locations: history.stores.map(({ target }) => backupTargetText(view, target)),
    days: history.days,
    budget_bytes: limitsOf(history, history.stores[0], localPeer.peers()).budgetBytes,
    default_budget_bytes: limitsOf({ ...history, budgetMiB: null }, history.stores[0], localPeer.peers())
      .budgetBytes,
    bytes: storedBytes(spans.map(({ span }) => span)),
    periods: mergePeriods(spans, since).map(({ from, to }) => ({
      from: new Date(from).toISOString(),
      to: new Date(to).toISOString(),
    })),
    problems: [...new Set([history.problem ?? [], faults].flat())],
    now: new Date().toISOString(),
  };
}
