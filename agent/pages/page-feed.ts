import { backOffMs, type BackOff } from '../../src/back-off.ts';
import { explain } from '../../src/errors.ts';
import type { AppId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import type { RouterHandle } from '../../src/interfaces/router.ts';
import { digest } from '../../src/ledger/codec.ts';
import type { View } from '../../src/ledger/view.ts';
import { plainLine } from '../../src/text/plain-text.ts';
import { PAGE_VARS, type AppPages, type PageVar } from '../../src/routing/custom-pages.ts';
import { pause } from '../lib/waiting/pause.ts';
import { Semaphore } from '../lib/waiting/semaphore.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { fetchPage } from './fetch-page.ts';
import { PageCache } from './page-cache.ts';
import { valuesWhere } from '../../src/collections/from-values.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';

const REFRESH_MS = 10 * 60_000;
const RETRY: BackOff = { firstMs: 5_000, maxMs: REFRESH_MS };
/** Enough that one slow server does not delay the other pages. */
const FETCHES_MAX = 4;

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'open' | 'self'>;
  readonly router: Pick<RouterHandle, 'setPages'>;
  readonly logs: Pick<Logs, 'append'>;
  readonly tasks: Tasks;
  readonly setbacks: Setbacks;
  readonly closing: AbortSignal;
};

type Source = {
  readonly app: AppId;
  readonly name: PageVar;
  readonly sealedUrl: Uint8Array;
  /** A change of this text fetches the page again at once. */
  readonly occasion: string;
};

/** Keeps this peer's router supplied with the apps' maintenance and error pages. Requests never cause a fetch. */
export class PageFeed {
  readonly #parts: Parts;
  readonly #cache: PageCache;
  readonly #fetches = new Semaphore(FETCHES_MAX);
  readonly #watched = new Map<string, Source & { readonly stop: AbortController }>();
  #seen: View | null = null;

  constructor(parts: Parts, cachePath: string) {
    this.#parts = parts;
    this.#cache = new PageCache(cachePath);
  }

  /** Call after each change of state. */
  follow(): void {
    const { localPeer, tasks, closing } = this.#parts;
    const view = localPeer.view();
    if (view === this.#seen || closing.aborted) return;
    const sources = sourcesIn(view);
    const mustSend = this.#seen === null || this.#watched.keys().some((key) => !sources.has(key));
    this.#seen = view;
    for (const [key, { occasion, stop }] of this.#watched) {
      if (sources.get(key)?.occasion === occasion) continue;
      stop.abort();
      this.#watched.delete(key);
    }
    for (const [key, source] of sources) {
      if (this.#watched.has(key)) continue;
      const stop = new AbortController();
      this.#watched.set(key, { ...source, stop });
      tasks.run('refresh a page', () => this.#watch(key, source, AbortSignal.any([closing, stop.signal])));
    }
    if (mustSend) this.#send();
  }

  async #watch(key: string, source: Source, signal: AbortSignal): Promise<void> {
    const work = { kind: 'page', key: `page/${source.app}/${source.name}` } as const;
    let told: string | null = null;
    for (let failures = 0; !signal.aborted;) {
      const problem = await this.#fetches
        .run(signal, () => this.#refresh(key, source, signal))
        .then(() => null, describe);
      if (signal.aborted) return;
      if (problem !== told) this.#tell(key, source, problem);
      told = problem;
      if (problem === null) this.#parts.setbacks.succeeded(work);
      else this.#parts.setbacks.failed(work, problem);
      failures = problem === null ? 0 : failures + 1;
      // A page that was fetched waits longest.
      await pause(backOffMs(RETRY, failures === 0 ? Infinity : failures, Math.random()), signal);
    }
  }

  async #refresh(key: string, { app, name, sealedUrl }: Source, signal: AbortSignal): Promise<void> {
    const { localPeer } = this.#parts;
    const url = localPeer.open(app, name, sealedUrl).trim();
    if (url === '') return;
    const page = await fetchPage(url, { allowed: localPeer.view().allowedNetworks }, signal);
    if (!signal.aborted && this.#cache.set(key, page)) this.#send();
  }

  #tell(key: string, { app, name }: Source, problem: string | null): void {
    const { localPeer, logs } = this.#parts;
    const what = `${name} on ${localPeer.view().members.get(localPeer.self)?.name ?? 'this peer'}`;
    const fallback = this.#cache.get(key) === undefined ? 'default page' : 'last copy';
    const text =
      problem === null ? `Fetched ${what}` : `Cannot fetch ${what}, so the ${fallback} is used. ${problem}`;
    logs.append({ app, source: 'heroku', process: 'router', text });
  }

  #send(): void {
    const table: Record<string, AppPages> = {};
    for (const [key, { app, name }] of this.#watched) {
      const page = this.#cache.get(key);
      if (page !== undefined) table[app] = { ...table[app], [name]: page };
    }
    this.#parts.router.setPages(table);
    this.#cache.keepOnly(this.#watched);
    this.#parts.tasks.run('save pages', async () => this.#cache.save());
  }
}

const appsWithPages = valuesWhere(({ config }: App) => PAGE_VARS.some((name) => config.has(name)));

/** Reads the latest config, so that a page can be set while releases fail. */
function sourcesIn({ apps, allowedNetworks }: View): ReadonlyMap<string, Source> {
  const sources = new Map<string, Source>();
  for (const { id: app, config, destroyed, maintenance } of appsWithPages(apps)) {
    for (const name of PAGE_VARS) {
      const sealedUrl = config.get(name)?.value ?? null;
      if (destroyed || sealedUrl === null) continue;
      const occasion = `${maintenance} ${allowedNetworks.join()}`;
      sources.set(`${app} ${name} ${digest(sealedUrl)}`, { app, name, sealedUrl, occasion });
    }
  }
  return sources;
}

function describe(error: unknown): string {
  return plainLine(explain(error), 500);
}
