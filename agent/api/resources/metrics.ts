import { seesAllApps, visibleApps } from '../../../src/api/access.ts';
import { metricsEndpoints, metricsQuery } from '../../../src/api/endpoints/metrics.ts';
import type {
  AppMetricsResource,
  AppPagesResource,
  MetricsFrame,
  MetricsResource,
} from '../../../src/api/monitoring/metrics.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import type { PeerId } from '../../../src/ids.ts';
import { EXPOSITION_TYPE } from '../../../src/monitoring/metrics/exposition.ts';
import type { Samples } from '../../../src/monitoring/metrics/history.ts';
import { appSeries, hostSeries } from '../../../src/monitoring/metrics/series.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { serversOf } from './followers.ts';
import { lossesOf } from './live-copies.ts';
import { volumeResource, volumesOf } from '../../../src/api/data/volume.ts';
import type { WatchedData } from '../../../src/monitoring/metrics/volume-families.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import {
  METRICS_RANGES,
  type AppSeries,
  type MetricsRange,
} from '../../../src/monitoring/metrics/series-types.ts';
import { listPages } from '../../../src/monitoring/metrics/visits/list-pages.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';

/** Keeps a peer's reply for a week of busy apps below its limit of 1 MiB. */
const APPS_AT_ONCE = 15;

type Answers = ReadonlyMap<PeerId, Samples>;

export const metricsRoutes = [
  route(metricsEndpoints.scrape, scrape),
  route(metricsEndpoints.cluster, ofCluster),
  route(metricsEndpoints.app, ofApp),
  route(metricsEndpoints.pages, pagesOfApp),
];

async function scrape(request: ApiRequest): Promise<null> {
  const { prometheusText } = await import('../../../src/monitoring/metrics/prometheus.ts');
  const { api, caller, response } = request;
  const readings = await api.metrics.readings();
  const view = request.view();
  const apps = visibleApps(view, caller);
  const shown = {
    apps,
    data: watchedData(request, apps),
    showsHosts: seesAllApps(caller),
    servers: serversOf(request),
  };
  const text = prometheusText({ view, readings, statuses: api.localPeer.peers(), ...shown });
  response.writeHead(200, { 'Content-Type': EXPOSITION_TYPE, 'Cache-Control': 'no-store' }).end(text);
  return null;
}

async function ofApp(request: ApiRequest): Promise<Reply<AppMetricsResource>> {
  const { range } = parseParams(metricsQuery, request.query());
  const app = request.app();
  const answers = await request.api.metrics.history(range, [app.id], { wantsPeaks: true });
  const frame = frameOf(request, range, [answers]);
  return ok({
    ...frame,
    ...appSeries(app, [...answers.values()], frame.points),
  } satisfies AppMetricsResource);
}

async function pagesOfApp(request: ApiRequest): Promise<Reply<AppPagesResource>> {
  const answers = await request.api.metrics.traffic(request.app().id);
  return ok({
    ...listPages([...answers.values()]),
    missing: missingIn(request, [answers]),
  } satisfies AppPagesResource);
}

async function ofCluster(request: ApiRequest): Promise<Reply<MetricsResource>> {
  const { range, apps: wantsApps } = parseParams(metricsQuery, request.query());
  const view = request.view();
  const waiting = wantsApps === 'true' ? [...visibleApps(view, request.caller)] : [];
  const rounds: Answers[] = [];
  const apps: AppSeries[] = [];
  do {
    const batch = waiting.splice(0, APPS_AT_ONCE);
    const answers = await request.api.metrics.history(
      range,
      batch.map(({ id }) => id),
      { wantsPeaks: true },
    );
    apps.push(...batch.map((app) => appSeries(app, [...answers.values()], METRICS_RANGES[range].points)));
    rounds.push(answers);
  } while (waiting.length > 0);
  const hosts = (seesAllApps(request.caller) ? [...(rounds[0] ?? [])] : [])
    .map(([peer, samples]) => hostSeries(peerRef(view, peer), samples))
    .sort((a, b) => a.peer.name.localeCompare(b.peer.name));
  return ok({ ...frameOf(request, range, rounds), hosts, apps } satisfies MetricsResource);
}

function frameOf(request: ApiRequest, range: MetricsRange, rounds: readonly Answers[]): MetricsFrame {
  const { stepSeconds, points } = METRICS_RANGES[range];
  const missing = missingIn(request, rounds);
  return { range, step_seconds: stepSeconds, points, ends_at: isoTime(Date.now()), missing };
}

function missingIn(request: ApiRequest, rounds: readonly ReadonlyMap<PeerId, unknown>[]): readonly string[] {
  return request
    .peers()
    .filter(({ peer }) => rounds.some((answers) => !answers.has(peer)))
    .map(({ peer }) => peerRef(request.view(), peer).name);
}

function watchedData(request: ApiRequest, apps: readonly App[]): WatchedData {
  const peers = request.peers();
  const visible = new Set<string>(apps.map(({ id }) => id));
  return {
    volumes: apps.flatMap((app) =>
      volumesOf(app).map((volume) => volumeResource(request.view(), peers, app, volume)),
    ),
    losses: lossesOf(request).flatMap(({ data }) =>
      data.filter((loss) => visible.has(loss.app.id) && loss.writer_away !== true),
    ),
  };
}
