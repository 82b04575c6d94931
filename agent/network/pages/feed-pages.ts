import { explain, PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import { digest } from '../../../src/ledger/codec.ts';
import type { View } from '../../../src/ledger/view.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import { PAGE_VARS, type AppPages, type PageVar } from '../../../src/network/routing/custom-pages.ts';
import { fetchPage } from './fetch-page.ts';
import { PageCache } from './page-cache.ts';
import { valuesWhere } from '../../../src/lib/collections/from-values.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { remembered } from '../../../src/lib/collections/remembered.ts';

const REFRESH_MS = 10 * 60_000;
/** Enough that one slow server does not delay the other pages. */
const FETCHES_MAX = 4;

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'open' | 'self'>;
  readonly router: Pick<RouterHandle, 'setPages'>;
  readonly logs: Pick<Logs, 'append'>;
  readonly chores: Chores;
};

type Source = {
  /** Names the page in the cache. */
  readonly key: string;
  readonly app: AppId;
  readonly name: PageVar;
  readonly sealedUrl: Uint8Array;
  /** A change of this text fetches the page again at once. */
  readonly occasion: string;
};

/** Keeps this peer's router supplied with the apps' maintenance and error pages. Requests never cause a fetch. */
export function feedPages({ localPeer, router, logs, chores }: Parts, cachePath: string): void {
  const cache = new PageCache(cachePath);
  /** The failures that the apps' logs have shown, by key. */
  const told = new Map<string, string | null>();
  const sources = (): ReadonlyMap<string, Source> => sourcesIn(localPeer.view());
  const sending = chores.keep({
    name: 'save pages',
    watch: () => [...sources().keys()],
    run: () => send(sources()),
  });
  chores.keepEach({
    name: 'refresh pages',
    watch: () => [sources()],
    due: () => sources().values(),
    workOf: ({ app, name }) => ({ kind: 'page', key: `page/${app}/${name}` }),
    inputsOf: ({ key, occasion }) => [key, occasion],
    everyMs: REFRESH_MS,
    retry: { firstMs: 5_000, maxMs: REFRESH_MS },
    atOnce: FETCHES_MAX,
    cancels: true,
    run: refresh,
  });

  async function refresh(source: Source, signal: AbortSignal): Promise<void> {
    const problem = await download(source, signal).then(() => null, describe);
    signal.throwIfAborted();
    if (problem !== (told.get(source.key) ?? null)) tell(source, problem);
    told.set(source.key, problem);
    if (problem !== null) throw new PlatformError('unavailable', problem);
  }

  async function download({ key, app, name, sealedUrl }: Source, signal: AbortSignal): Promise<void> {
    const url = localPeer.open(app, name, sealedUrl).trim();
    if (url === '') return;
    const page = await fetchPage(url, { allowed: localPeer.view().allowedNetworks }, signal);
    if (!signal.aborted && cache.set(key, page)) sending.wake();
  }

  function tell({ key, app, name }: Source, problem: string | null): void {
    const what = `${name} on ${localPeer.view().members.get(localPeer.self)?.name ?? 'this host'}`;
    const fallback = cache.get(key) === undefined ? 'default page' : 'last copy';
    const text =
      problem === null ? `Fetched ${what}` : `Cannot fetch ${what}, so the ${fallback} is used. ${problem}`;
    logs.append({ app, source: 'heroku', process: 'router', text });
  }

  function send(sources: ReadonlyMap<string, Source>): void {
    const table: Record<string, AppPages> = {};
    for (const [key, { app, name }] of sources) {
      const page = cache.get(key);
      if (page !== undefined) table[app] = { ...table[app], [name]: page };
    }
    router.setPages(table);
    cache.keepOnly(sources);
    for (const key of told.keys()) if (!sources.has(key)) told.delete(key);
    cache.save();
  }
}

const appsWithPages = valuesWhere(({ config }: App) => PAGE_VARS.some((name) => config.has(name)));

/** Reads the latest config, so that a page can be set while releases fail. */
const sourcesIn = remembered(({ apps, allowedNetworks }: View): ReadonlyMap<string, Source> => {
  const sources = new Map<string, Source>();
  for (const { id: app, config, destroyed, maintenance } of appsWithPages(apps)) {
    for (const name of PAGE_VARS) {
      const sealedUrl = config.get(name)?.value ?? null;
      if (destroyed || sealedUrl === null) continue;
      const occasion = `${maintenance} ${allowedNetworks.join()}`;
      const key = `${app} ${name} ${digest(sealedUrl)}`;
      sources.set(key, { key, app, name, sealedUrl, occasion });
    }
  }
  return sources;
});

function describe(error: unknown): string {
  return plainLine(explain(error), 500);
}
