import { randomBytes, randomUUID } from 'node:crypto';
import { request as httpRequest } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pino } from 'pino';
import type { Backups } from '../../src/interfaces/backups.ts';
import { AgentAddons } from '../../agent/data/addons/agent-addons.ts';
import { AgentServers } from '../../agent/data/databases/setup/agent-servers.ts';
import { databaseProviders } from '../../agent/data/databases/database-providers.ts';
import { openApi } from '../../agent/api/server.ts';
import type { ApiOptions } from '../../agent/api/server.ts';
import type { AppId } from '../../src/ids.ts';
import { tokenHash, tokenText } from '../../src/api/people/token.ts';
import { PlatformError } from '../../src/errors.ts';
import type { Volumes } from '../../src/interfaces/volumes.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { FakeReleases } from './fake-releases.ts';
import { FakeBuilds } from './fake-builds.ts';
import { FileBlobs } from './file-blobs.ts';
import { FakeStack } from './fake-stack.ts';
import { LedgerPeer } from './ledger-peer.ts';
import { MemoryLogs } from './memory-logs.ts';
import { SLUG } from './slug.ts';
import { AgentRedisServers } from '../../agent/data/databases/redis/agent-redis-servers.ts';
import { AgentSiteLinks } from '../../agent/sites/link/site-links.ts';
import type { ApiServices } from '../../agent/api/api.ts';

export type Answer = {
  readonly status: number;
  readonly headers: Headers;
  /** Parsed if it is JSON. */
  readonly body: unknown;
};

export type Harness = AsyncDisposable & {
  readonly localPeer: LedgerPeer;
  readonly services: Pick<ApiServices, 'endings' | 'jobs'>;
  readonly logs: MemoryLogs;
  readonly builds: FakeBuilds;
  readonly blobs: FileBlobs;
  readonly token: string;
  readonly url: string;
  readonly port: number;
  readonly socketPath: string;
  /** Lines that the server logged, at `info` and above. */
  readonly logged: string[];
  call(method: string, path: string, body?: unknown, headers?: Record<string, string>): Promise<Answer>;
  /** Creates an app (releases v1 and v2) and deploys a slug (v3). */
  deployedApp(name?: string): Promise<AppId>;
};

/** The string or number at a path in a JSON value, as a string. */
export function at(value: unknown, ...path: readonly (string | number)[]): string {
  let found = value;
  for (const key of path) found = (found as Readonly<Record<string | number, unknown>>)[key];
  if (typeof found !== 'string' && typeof found !== 'number') {
    throw new Error(`Found no text at "${path.join('.')}" of ${JSON.stringify(value)}`);
  }
  return String(found);
}

/** A stub that rejects every operation that copies a volume. */
class NoVolumes implements Volumes {
  readonly hasFiles = async () => true;
  readonly move = refuse;
  readonly backup = refuse;
  readonly onlineTar = refuse;
  readonly store = refuse;
  readonly restore = refuse;
  readonly restoreBackup = refuse;
  readonly status = refuse;
  readonly drop = refuse;
  readonly runningRestores = async () => [];
  readonly dropEverywhere = async (): Promise<void> => {};
}

async function refuse(): Promise<never> {
  throw new PlatformError('conflict', 'No volumes here');
}

/** Starts the real API server on a free port, backed by a single in-memory peer. */
export async function startApi(
  options: Partial<ApiOptions & { localPeer: LedgerPeer }> = {},
): Promise<Harness> {
  const dir = await tempDir('kith-api-');
  const { localPeer = new LedgerPeer() } = options;
  const token = tokenText(randomBytes(32));
  const admin = { user: 'ann@example.com', request: null };
  const hash = tokenHash(token);
  const everything = { scopes: ['global'], expiresAt: null, role: 'admin' } as const;
  // Tests run their log receivers and source servers on loopback.
  localPeer.write({ type: 'network.allow', network: '127.0.0.1', isAllowed: true }, admin);
  localPeer.write(
    { type: 'token.create', token: randomUUID(), hash, user: admin.user, description: '', ...everything },
    admin,
  );
  const logs = new MemoryLogs();
  const blobs = new FileBlobs(dir.path);
  const builds = new FakeBuilds(localPeer, blobs);
  const logged: string[] = [];
  const socketPath = join(dir.path, 'kith.sock');
  const addons = new AgentAddons(localPeer, databaseProviders(localPeer, '127.0.0.1'));
  const services: Harness['services'] = {
    endings: { failures: async () => [], note: () => {}, runLines: async () => new Map() },
    jobs: {
      runsOf: () => [],
      problemOf: () => null,
      runNow: () => Promise.reject(new Error('This peer runs no dynos')),
    },
  };
  const server = await openApi({
    localPeer,
    logs,
    ...services,
    blobs,
    builds,
    runtime: { internalHost: '127.0.0.1' },
    incidents: { drafts: async () => [] },
    outages: { unrecorded: () => ({ away: [], reports: [] }) },
    metrics: {
      readings: async () => new Map(),
      history: async () => new Map(),
      traffic: async () => new Map(),
      errorRates: async () => new Map(),
      knownErrorRates: () => new Map(),
    },
    heartbeats: { latest: async () => ({}) },
    selfTests: { begin: noImages, probe: noImages, end: async () => {} },
    notifications: { test: async () => null, testUrl: async () => null },
    clusterBuilds: builds,
    releases: new FakeReleases(),
    siteLinks: new AgentSiteLinks(localPeer),
    stack: new FakeStack(),
    images: { pull: noImages, store: noImages, check: noImages, architectures: noImages, probe: noImages },
    backups: NO_BACKUPS,
    fileBrowser: {
      list: noBackups,
      read: noBackups,
      write: noBackups,
      search: noBackups,
      renameEntry: noBackups,
      delete: noBackups,
      undelete: noBackups,
      restore: noBackups,
    },
    imageServers: {
      client: noBackups,
      async *dump() {
        yield await Promise.resolve(noBackups());
      },
      dumpCopy: noBackups,
      load: noBackups,
      restore: noBackups,
    },
    keptData: {
      list: () => Promise.resolve({ copies: [], silent: [] }),
      read: noBackups,
      load: noBackups,
      destroy: noBackups,
    },
    histories: { check: noBackups, survey: noBackups, rollBack: noBackups },
    volumes: new NoVolumes(),
    unkept: {
      look: async () => [],
      fates: async () => [],
      hide: async () => [],
      keep: noBackups,
      fetch: noBackups,
      untilKept: noBackups,
    },
    addons,
    servers: new AgentServers({
      versions: () => Promise.resolve({ installed: [], data: null }),
      blobs,
      localPeer,
      addons,
      builds,
      replicas: { replicate: async () => {} },
      survey: async () => [],
      here: (url) => url,
    }),
    redisServers: new AgentRedisServers({
      localPeer,
      addons,
      servers: { advance: refuse, untilUp: refuse },
      survey: async () => [],
      here: (url) => url,
    }),
    mirrors: { verify: refuse },
    replicas: { replicate: refuse, switchTo: refuse, force: refuse },
    repositories: {
      look: async () => ({ commit: null, hostKeys: null }),
      archive: () => Promise.reject(new Error('There is no commit')),
    },
    git: {
      async handle(message, response, { app, user }) {
        response.end(`git ${message.method} of ${app.name} for ${user}`);
      },
    },
    log: pino({ level: 'info' }, { write: (line: string) => logged.push(line) }),
    listen: { host: '127.0.0.1', port: 0 },
    socketPath,
    tls: () => null,
    webUrl: (app) => `http://${app.name}.localhost:8080/`,
    ...options,
  });
  const url = `http://127.0.0.1:${server.port}`;
  const call: Harness['call'] = async (method, path, body, headers = {}) => {
    const response = await fetch(url + path, {
      method,
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json', ...headers },
      ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    });
    const answer = await response.text();
    const isJson = response.headers.get('content-type')?.startsWith('application/json') === true;
    const parsed: unknown = isJson ? JSON.parse(answer) : answer;
    return { status: response.status, headers: response.headers, body: parsed };
  };
  const deployedApp: Harness['deployedApp'] = async (name = 'blog') => {
    const { body } = await call('POST', '/apps', { name });
    const app = at(body, 'id') as AppId;
    localPeer.write({ type: 'release.deploy', app, slug: SLUG, description: 'Deploy 0b0e75c1' }, admin);
    return app;
  };
  return {
    localPeer,
    logs,
    builds,
    blobs,
    token,
    url,
    port: server.port,
    socketPath,
    logged,
    call,
    deployedApp,
    services,
    async [Symbol.asyncDispose]() {
      builds.finish();
      await server[Symbol.asyncDispose]();
      await dir[Symbol.asyncDispose]();
    },
  };
}

/** A request over the local socket, without a token. */
export async function callSocket(
  socketPath: string,
  method: string,
  path: string,
  body?: unknown,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const request = httpRequest({ socketPath, method, path, headers: { host: 'kith' } }, (response) => {
      text(response).then(
        (answer) =>
          resolve({
            status: response.statusCode ?? 0,
            headers: new Headers(),
            body: JSON.parse(answer),
          }),
        reject,
      );
    });
    request.on('error', reject);
    request.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

function noImages(): never {
  throw new PlatformError('conflict', 'No images here');
}

function noBackups(): never {
  throw new PlatformError('conflict', 'No backups here');
}

export const NO_BACKUPS: Backups = {
  folders: {
    mustRead: async () => undefined,
    lookUp: noBackups,
    restore: noBackups,
    progress: async () => null,
  },
  lookForMissing: () => Promise.resolve(),
  withRegion: (target) => Promise.resolve(target),
  prepare: noBackups,
  whyNoRestic: noBackups,
  mustBeListable: noBackups,
  hasRestoredFully: noBackups,
  undelete: noBackups,
  release: noBackups,
  running: async () => [],
  cancel: noBackups,
  run: noBackups,
  prove: noBackups,
  read: noBackups,
  destroy: noBackups,
  restoreDatabase: noBackups,
  mustHaveSnapshot: noBackups,
  restoreVolume: noBackups,
  recover: noBackups,
  promote: noBackups,
  backUpCluster: noBackups,
  restoreCluster: noBackups,
  restoreStep: () => null,
  finishRestore: noBackups,
};
