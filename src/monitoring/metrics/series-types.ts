/** The ranges that peers keep. A new point arrives every `stepSeconds`. */
export const METRICS_RANGES = {
  '1m': { stepSeconds: 60, points: 1 },
  '10m': { stepSeconds: 10, points: 60 },
  '1h': { stepSeconds: 60, points: 60 },
  '24h': { stepSeconds: 600, points: 144 },
  '7d': { stepSeconds: 3_600, points: 168 },
} as const;
export type MetricsRange = keyof typeof METRICS_RANGES;

/** One value per step, oldest first. Null where nothing was measured. */
export type Series = readonly (number | null)[];

export type AppSeries = {
  readonly app: { readonly id: string; readonly name: string };
  readonly requests_per_second: Series;
  /** Requests per second by status class. */
  readonly statuses: Readonly<Record<'1xx' | '2xx' | '3xx' | '4xx' | '5xx', Series>>;
  /** Null in steps without requests. */
  readonly p50_ms: Series;
  readonly p95_ms: Series;
  readonly p99_ms: Series;
  /** The sum over all dynos. */
  readonly memory_mib: Series;
  /** Busy cores, summed over all dynos. */
  readonly cpu: Series;
  /** Over the whole range. */
  readonly totals: {
    readonly requests: number;
    /** Responses with a 5xx status. */
    readonly errors: number;
    readonly p50_ms: number | null;
    readonly p95_ms: number | null;
  };
  /** The highest values within each step, where the other series have averages. */
  readonly peaks: {
    readonly requests_per_second: Series;
    /** Responses with a 5xx status. */
    readonly errors_per_second: Series;
    readonly p95_ms: Series;
    readonly memory_mib: Series;
    readonly cpu: Series;
    /** The dyno that used the largest share of its quota. One that was killed for memory counts with its limit. */
    readonly dyno_memory_mib: Series;
    /** That dyno's quota. Null if it has none. */
    readonly dyno_quota_mib: Series;
  };
};

export type HostSeries = {
  readonly peer: { readonly id: string; readonly name: string };
  readonly load: Series;
  readonly memory_used_mib: Series;
  readonly memory_total_mib: Series;
  readonly disk_used_mib: Series;
  readonly disk_total_mib: Series;
  /** All null if the host has no sensor. */
  readonly temperature_celsius: Series;
  /** The highest values within each step. */
  readonly peaks: Readonly<
    Record<'load' | 'memory_used_mib' | 'disk_used_mib' | 'temperature_celsius', Series>
  >;
};

/** Within one boot, the uptime measures time even if the wall clock is set. */
export type Moment = {
  readonly boot: string | null;
  readonly uptimeSeconds: number;
  readonly wallMs: number;
};
