import { z } from 'zod';
import { metricsRange } from '../../../src/api/endpoints/metrics.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Metrics } from '../../../src/interfaces/metrics.ts';
import { samplesIn, sampleShape, type Samples } from '../../../src/monitoring/metrics/history.ts';
import { readingShape, type Reading } from '../../../src/monitoring/metrics/reading.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import type { Recorder } from './recorder.ts';
import { app } from '../../../src/ledger/body-fields.ts';
import { trafficShape, type Traffic } from '../../../src/monitoring/metrics/visits/traffic.ts';
import type { VisitRecorder } from './visit-recorder.ts';
import { askedRange } from '../../../src/previous-release.ts';

/** Well within the 10 s that Prometheus waits by default. */
const ANSWER_MS = 3_000;

const readingService: PeerService<object, Reading> = {
  name: 'metrics',
  request: z.object({}),
  reply: readingShape,
};

const historyRequest = z.object({
  range: metricsRange,
  apps: z.array(z.string()).max(1_000).readonly(),
  wantsWeek: z.boolean().optional(),
  wantsPeaks: z.boolean().optional(),
});

const historyService: PeerService<z.infer<typeof historyRequest>, Samples> = {
  name: 'metrics-history',
  request: historyRequest,
  reply: z.array(sampleShape.nullable()),
};

const trafficService: PeerService<{ readonly app: AppId }, Traffic> = {
  name: 'metrics-pages',
  request: z.object({ app }),
  reply: trafficShape,
};

type Parts = {
  readonly mesh: Pick<Mesh, 'self' | 'open' | 'nameOf' | 'serve'>;
  readonly others: () => readonly PeerId[];
};

/** Offers this peer's measurements to the others, and collects theirs on demand. */
export function shareMetrics(
  parts: Parts,
  recorder: Recorder,
  visits: VisitRecorder,
): Omit<Metrics, 'errorRates' | 'knownErrorRates'> {
  const readings = share(parts, readingService, () => recorder.read());
  const histories = share(parts, historyService, ({ apps, wantsPeaks, ...asked }) => {
    const samples = samplesIn(recorder.history, askedRange(asked), apps);
    return wantsPeaks === true
      ? samples
      : samples.map((each) => each && { seconds: each.seconds, host: each.host, apps: each.apps });
  });
  const traffic = share(parts, trafficService, (request) => visits.read(request.app));
  return {
    readings: () => readings({}),
    traffic: (id) => traffic({ app: id }),
    history: (range, apps, options) => histories({ range, apps, ...options }),
  };
}

function share<Request, Reply>(
  { mesh, others }: Parts,
  service: PeerService<Request, Reply>,
  answer: (request: Request) => NoInfer<Reply> | Promise<NoInfer<Reply>>,
): (request: Request) => Promise<ReadonlyMap<PeerId, Reply>> {
  serve(mesh, service, answer);
  return async (request) => {
    const replies = new Map<PeerId, Reply>();
    const ask = async (peer: PeerId): Promise<void> => {
      const reply =
        peer === mesh.self ? answer(request) : askPeer(mesh, peer, service, request, { withinMs: ANSWER_MS });
      replies.set(peer, await reply);
    };
    await Promise.allSettled([mesh.self, ...others()].map(ask));
    return replies;
  };
}
