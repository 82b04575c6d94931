import type { AppId } from '../../../src/ids.ts';
import type { Metrics } from '../../../src/interfaces/metrics.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { answersOf } from '../../../src/monitoring/metrics/error-rate.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { Changes } from '../../lib/waiting/changes.ts';

/** The counts cover a minute, so they show each visit more than once. */
const LOOK_MS = 20_000;
/** A host that restarts may lose its latest counts. */
const WAIT_MS_MAX = 10 * 60_000;
const APPS_PER_REQUEST = 1_000;

type Parts = {
  readonly metrics: Pick<Metrics, 'history'>;
  readonly view: () => Pick<View, 'apps'>;
  readonly chores: Chores;
};

/** Tells when idle apps get visitors. One request to each host covers all apps. */
export class VisitorWatch {
  readonly #waiting = new Set<{ readonly app: App }>();
  readonly #changes = new Changes();
  readonly #chore: KeptChore;

  constructor({ metrics, view, chores }: Parts) {
    this.#chore = chores.keep({
      name: 'look for visitors of new releases',
      isDue: () => this.#waiting.size > 0,
      keepsPace: true,
      firstMs: LOOK_MS,
      everyMs: LOOK_MS,
      run: async () => {
        const asked = [...this.#waiting].slice(0, APPS_PER_REQUEST);
        const ids = asked.map(({ app }) => app.id);
        const counts = await metrics.history('1m', ids);
        const isVisited = (id: AppId): boolean => answersOf(counts.values(), id).some(({ all }) => all > 0);
        for (const each of asked)
          if (isVisited(each.app.id) || view().apps.get(each.app.id) !== each.app) this.#waiting.delete(each);
        this.#changes.announce();
      },
    });
  }

  /** Resolves once the app has had a visitor or has changed, and after ten minutes at the latest. */
  async untilNews(app: App, signal: AbortSignal): Promise<void> {
    const entry = { app };
    this.#waiting.add(entry);
    this.#chore.wake();
    await this.#changes
      .when(() => !this.#waiting.has(entry), { withinMs: WAIT_MS_MAX, signal })
      .finally(() => this.#waiting.delete(entry));
  }
}
