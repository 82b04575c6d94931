import { randomUUID } from 'node:crypto';
import type { AppId } from '../../../../src/ids.ts';
import {
  countRequest,
  countsBetween,
  COUNTS_LENGTH,
  type RouterCounts,
} from '../../../../src/monitoring/metrics/request-counts.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';

/** Counts clients' requests by app. Requests from other routers are counted where they entered the cluster. */
export class RequestCounters {
  readonly #run = randomUUID();
  readonly #apps = new Map<string, Float64Array>();

  /** Allocates the counters of new apps, and drops those of destroyed apps. */
  follow({ apps }: Pick<RouteTable, 'apps'>): void {
    const ids = Object.keys(apps);
    for (const app of ids) if (!this.#apps.has(app)) this.#apps.set(app, new Float64Array(COUNTS_LENGTH));
    if (this.#apps.size === ids.length) return;
    for (const app of this.#apps.keys()) if (!Object.hasOwn(apps, app)) this.#apps.delete(app);
  }

  count(app: AppId, status: number, ms: number | null): void {
    const counts = this.#apps.get(app);
    if (counts !== undefined) countRequest(counts, status, ms);
  }

  /** Adds a worker's requests between two of its readings. The totals then outlive the worker. */
  addBetween(before: RouterCounts, after: RouterCounts): void {
    for (const [app, counts] of this.#apps) {
      for (const [at, added] of countsBetween(before, after, app).entries())
        counts[at] = (counts[at] ?? 0) + added;
    }
  }

  read(): RouterCounts {
    return {
      run: this.#run,
      apps: Object.fromEntries([...this.#apps].map(([app, counts]) => [app, [...counts]])),
    };
  }
}
