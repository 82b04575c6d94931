import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { openRouter } from '../../../../agent/network/router/agent-side/handle.ts';
import type {
  OpenRouterOptions,
  RouterProgram,
} from '../../../../agent/network/router/agent-side/open-options.ts';
import type { RouterSettings } from '../../../../agent/network/router/settings.ts';
import { builtKith } from '../../../../scripts/lib/built-kith.ts';
import type { AppId, DynoId, PeerId } from '../../../../src/ids.ts';
import { createSigner } from '../../../../src/ledger/signing.ts';
import type { RouteApp, RouteTable, RouteTarget } from '../../../../src/network/routing/table.ts';
import type { RouterHandle } from '../../../../src/interfaces/router.ts';
import { tempDir } from '../../../helpers/temp-dir.ts';

export const APP = 'app-1' as AppId;
export const HOST = 'web.example.com';
/** Keeps a router from giving up on another one that a busy host has stalled. */
export const PATIENT: Partial<RouterSettings> = { silentMs: 60_000, connectMs: 60_000 };

/** A real router process with its own peer key, plus the log lines and suspect dynos that it reported. */
export type TestRouter = AsyncDisposable & {
  readonly dir: string;
  readonly peer: PeerId;
  readonly handle: RouterHandle;
  readonly lines: string[];
  readonly suspects: DynoId[];
  /** Opens a new handle after the old one is disposed, as a restarted agent would. */
  reopen(processes?: number): Promise<RouterHandle>;
};

type Ports = 'host' | 'port' | 'httpsPort' | 'proxyPort' | 'trustProxy' | 'processes';

const log = pino({ level: process.env['TEST_LOG'] ?? 'silent' });

let home: string | undefined;

/** The router that users get. It starts at less than half the cost of the sources. */
export function bundledRouter(): RouterProgram {
  // If the global set-up has found the build, this process need not read all sources for that.
  const launcher = process.env['KITH_TEST_AGENT'];
  home ??= launcher === undefined ? builtKith() : join(launcher, '..', '..');
  const { version } = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8')) as { version: string };
  const folder = join(home, 'agent', 'network', 'router');
  return { main: join(folder, 'main.js'), build: `${version} ${folder}` };
}

export async function startRouter(
  settings: Partial<RouterSettings> = {},
  {
    host = '127.0.0.1',
    port = 0,
    httpsPort = null,
    proxyPort = 0,
    trustProxy = null,
    processes = 1,
  }: Partial<Pick<OpenRouterOptions, Ports>> = {},
): Promise<TestRouter> {
  const dir = await tempDir('kith-router-');
  const seed = randomBytes(32);
  await writeFile(join(dir.path, 'key'), seed.toString('hex'), { mode: 0o600 });
  const lines: string[] = [];
  const suspects: DynoId[] = [];
  const options = {
    dir: dir.path,
    host,
    port,
    httpsPort,
    proxyHost: '127.0.0.1',
    proxyPort,
    trustProxy,
    processes,
    log,
    settings,
    program: bundledRouter(),
  };
  const open = async (): Promise<RouterHandle> => {
    const handle = await openRouter(options);
    handle.onLog((line) => lines.push(line.text));
    handle.onSuspect((dyno) => suspects.push(dyno));
    return handle;
  };
  let handle = await open();
  return {
    dir: dir.path,
    peer: createSigner(seed).peer,
    get handle() {
      return handle;
    },
    lines,
    suspects,
    async reopen(count = processes) {
      options.processes = count;
      handle = await open();
      return handle;
    },
    async [Symbol.asyncDispose]() {
      await handle.shutdown(0);
      await handle[Symbol.asyncDispose]();
      await dir[Symbol.asyncDispose]();
    },
  };
}

export function target(fields: Partial<RouteTarget> & { port: number }): RouteTarget {
  return {
    dyno: `dyno-${fields.port}` as DynoId,
    name: 'web.1',
    peer: 'self' as PeerId,
    local: true,
    host: '127.0.0.1',
    ...fields,
  };
}

export function routeApp(up: readonly RouteTarget[], fields: Partial<RouteApp> = {}): RouteApp {
  return {
    app: APP,
    name: 'blog',
    maintenance: false,
    blank: false,
    webQuantity: 1,
    starting: false,
    crashed: false,
    up,
    ...fields,
  };
}

let version = 0;

/** A table with one app at `web.example.com` and `blog.localhost`. Other routers can also request its local dynos. */
export function tableOf(app: RouteApp, fields: Partial<RouteTable> = {}): RouteTable {
  const local = app.up.filter((each) => each.local);
  return {
    version: (version += 1),
    self: 'self' as PeerId,
    hosts: { [HOST]: app.app },
    suffixes: ['localhost'],
    names: { [app.name]: app.app },
    apps: { [app.app]: app },
    internalHost: null,
    ports: {},
    localDynos: Object.fromEntries(local.map((each) => [each.dyno, { host: each.host, port: each.port }])),
    members: [],
    ...fields,
  };
}
