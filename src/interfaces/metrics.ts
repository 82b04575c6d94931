import type { AppId, PeerId } from '../ids.ts';
import type { Samples } from '../monitoring/metrics/history.ts';
import type { Reading } from '../monitoring/metrics/reading.ts';
import type { ErrorRate } from '../monitoring/metrics/error-rate.ts';
import type { MetricsRange } from '../monitoring/metrics/series-types.ts';
import type { Traffic } from '../monitoring/metrics/visits/traffic.ts';

/** Collects measurements from all live peers. Omits peers that time out. */
export interface Metrics {
  readings(): Promise<ReadonlyMap<PeerId, Reading>>;
  history(
    range: MetricsRange,
    apps: readonly AppId[],
    options?: { readonly wantsPeaks: boolean },
  ): Promise<ReadonlyMap<PeerId, Samples>>;
  /** Requests by page and client. */
  traffic(app: AppId): Promise<ReadonlyMap<PeerId, Traffic>>;
  /** Whether each app that serves fails or is slow. */
  errorRates(): Promise<ReadonlyMap<AppId, ErrorRate>>;
  /** The same, as far as this peer knows without asking. */
  knownErrorRates(): ReadonlyMap<AppId, ErrorRate>;
}
