/*
 * `GET /kith/apps/:app/metrics` returns an `AppMetricsResource`, and `GET /kith/metrics` a `MetricsResource`. Both take
 * `?range=`, by default `1h`, and cover the whole cluster from any peer.
 */

import type { AppSeries, HostSeries, MetricsRange } from '../../monitoring/metrics/series-types.ts';

export * from '../../monitoring/metrics/series-types.ts';
export type * from '../../monitoring/metrics/visits/page-types.ts';

/** Points have no timestamps, because hosts' clocks may be wrong. The last point ends at the time of the response. */
export type MetricsFrame = {
  readonly range: MetricsRange;
  readonly step_seconds: number;
  readonly points: number;
  /** That time by the responding peer's clock, for comparing points with logs and events. */
  readonly ends_at: string;
  /** Names of the peers that did not answer. Their share is missing from the figures. */
  readonly missing: readonly string[];
};

export type AppMetricsResource = MetricsFrame & AppSeries;

export type MetricsResource = MetricsFrame & {
  /** The hosts that answered. Empty unless the caller has the role viewer or a higher one. */
  readonly hosts: readonly HostSeries[];
  /** The apps that the caller may view. Empty with `?apps=false`, which is cheaper. */
  readonly apps: readonly AppSeries[];
};
