import { hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

type Process = { type: string; quantity: number; size?: string; dyno_size?: { name: string } };
type Addon = { id: string; name: string; app: { name: string }; plan: { name: string } };

export const HEROKU_TOKEN = 'HRKU-test-token';
const PAGE = 2;
/** The fields besides `id` that a list can be sorted by. Lists are stored in ascending order. */
const ORDERS: Readonly<Record<string, string>> = { releases: 'version', builds: 'created_at' };

/** An app's resources, in the shapes of Heroku's published schema. */
export class HerokuApp {
  readonly id = randomUUID();
  readonly name: string;
  info: Record<string, unknown> = {
    acm: false,
    archived_at: null,
    internal_routing: null,
    maintenance: false,
    space: null,
    team: null,
    slug_size: null,
    stack: { name: 'heroku-22' },
  };
  config: Record<string, string | null> = {};
  formation: Process[] = [];
  oneOffs: string[] = [];
  readonly attachments: { name: string; namespace: string | null; addon: Addon; app: { name: string } }[] =
    [];
  readonly releases: object[] = [];
  /** Other resources, by their path under the app. A function makes a new answer each time. */
  readonly resources: Record<string, unknown> = { domains: [], builds: [] };
  gitDir = '/nonexistent';

  constructor(name: string) {
    this.name = name;
    this.release('Initial release', null);
  }

  release(description: string, slug: { id: string } | null, more: object = {}): { id: string } {
    const id = randomUUID();
    const version = this.releases.length + 1;
    const user = { email: 'ada@example.com' };
    this.releases.unshift({
      id,
      version,
      description,
      slug,
      user,
      status: 'succeeded',
      output_stream_url: null,
      created_at: '2025-03-04T05:06:07Z',
      ...more,
    });
    return { id };
  }

  addon(plan: string, name: string, url: string): Addon {
    const addon = {
      id: randomUUID(),
      name: `${this.name}-${name.toLowerCase()}`,
      app: { name: this.name },
      plan: { name: plan },
    };
    this.attach(addon, name, url);
    return addon;
  }

  attach(addon: Addon, name: string, url: string, namespace: string | null = null): void {
    this.attachments.unshift({ name, namespace, addon, app: { name: this.name } });
    this.config[`${name}_URL`] = url;
  }

  read(path: string): unknown {
    const scaled = this.formation.filter(({ quantity }) => quantity > 0).map(({ type }) => type);
    const found =
      {
        '': { id: this.id, name: this.name, ...this.info },
        'config-vars': this.config,
        formation: this.formation,
        releases: this.releases.map((release, at) => ({ ...release, current: at === 0 })).reverse(),
        addons: [...new Set(this.attachments.map(({ addon }) => addon))].filter(
          ({ app }) => app.name === this.name,
        ),
        'addon-attachments': this.attachments.map(({ addon: { plan: _plan, ...addon }, ...rest }) => ({
          ...rest,
          addon,
        })),
        dynos: [...scaled, ...this.oneOffs].map((type) => ({
          id: type,
          type,
          state: 'up',
          attach_url: null,
        })),
      }[path] ?? this.resources[path];
    return typeof found === 'function' ? (found as () => unknown)() : found;
  }

  write(path: string, body: { updates?: Process[] }): void {
    if (path === '') Object.assign(this.info, body);
    this.formation = this.formation.map((each) => ({
      ...each,
      ...body.updates?.find(({ type }) => type === each.type),
    }));
    this.oneOffs = this.oneOffs.filter((id) => path !== `dynos/${id}/actions/stop`);
  }
}

/** Heroku's API and git host on one loopback port, and its file storage on another. Lists have tiny pages. */
export class FakeHeroku implements Disposable {
  readonly apps: HerokuApp[] = [];
  readonly resources: Record<string, unknown> = {};
  readonly writes: string[] = [];
  /** The Authorization header of each request to the storage. */
  readonly storageLogins: (string | undefined)[] = [];
  /** Returns a status to fail a request such as `GET /apps`, the id of a 403, or 0 to cut the connection. */
  fault: (request: string) => number | string | undefined = () => undefined;
  readonly #files = new Map<string, Buffer>();
  readonly #api = createServer((request, response) => void this.#answer(request, response));
  readonly #storage = createServer(({ url = '', headers }, response) => {
    this.storageLogins.push(headers.authorization);
    const file = this.#files.get(url);
    response.writeHead(file ? 200 : 403).end(file ?? '<Error><Message>Request has expired</Message></Error>');
  });

  async start(): Promise<this> {
    for (const server of [this.#api, this.#storage]) await once(server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  get env(): Record<string, string> {
    return { HEROKU_HOST: urlOf(this.#api), HEROKU_API_KEY: HEROKU_TOKEN };
  }

  add(name: string): HerokuApp {
    const app = new HerokuApp(name);
    this.apps.push(app);
    return app;
  }

  /** Each call returns a new URL. The first `expired` of them do not work. */
  signed(file: Buffer, expired = 0): () => { url: string; checksum: string } {
    let issued = 0;
    return () => {
      const path = `/file?signature=${randomUUID()}`;
      issued += 1;
      if (issued > expired) this.#files.set(path, file);
      return { url: urlOf(this.#storage) + path, checksum: `SHA256:${hash('sha256', file)}` };
    };
  }

  [Symbol.dispose](): void {
    for (const server of [this.#api, this.#storage]) server.close().closeAllConnections();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { method, url = '', headers } = request;
    const send = (status: number, body: unknown): unknown =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    if (url.includes('.git/')) return this.#git(request, response);
    if (headers.authorization !== `Bearer ${HEROKU_TOKEN}`)
      return send(401, { id: 'unauthorized', message: 'Invalid credentials provided.' });
    if (!/^application\/vnd\.heroku\+json; version=3\b/.test(headers.accept ?? ''))
      return send(400, { id: 'missing_version', message: 'Please specify a version.' });
    const status = this.fault(`${method} ${url}`);
    if (status === 0) return response.destroy();
    if (typeof status === 'string') return send(403, { id: status, message: 'You may not do that.' });
    if (status === 429)
      return send(429, { id: 'rate_limit', message: 'Your account reached the API rate limit' });
    if (status !== undefined)
      return response.writeHead(status, { location: urlOf(this.#storage) }).end('<html>');
    const [, key, rest = ''] = /^\/apps\/([^/]+)\/?(.*)/.exec(url) ?? [];
    const app = this.apps.find(({ id, name }) => key === id || key === name);
    if (method !== 'GET') {
      this.writes.push(`${method} ${url}`);
      app?.write(rest, (await json(request)) as object);
      return send(200, {});
    }
    const body = app === undefined ? this.#read(url) : app.read(rest);
    if (body === undefined) return send(404, { id: 'not_found', message: "Couldn't find that." });
    if (!Array.isArray(body)) return send(200, body);
    const [, field = 'id', after = 0] = /^(\w+) (?:\](\d+))?\.\./.exec(headers.range ?? '') ?? [];
    if (field !== 'id' && field !== ORDERS[rest])
      return send(416, { id: 'requested_range_not_satisfiable', message: 'Invalid `Range` header.' });
    const order = headers.range?.includes('order=desc') === true ? 'desc' : 'asc';
    const end = Number(after) + PAGE;
    if (end < body.length)
      response.setHeader('Next-Range', `${field} ]${end}..; max=${PAGE}, order=${order}`);
    const sorted = order === 'desc' ? body.toReversed() : body;
    return send(end < body.length ? 206 : 200, sorted.slice(end - PAGE, end));
  }

  #read(url: string): unknown {
    if (url === '/apps') return this.apps.map((app) => app.read(''));
    const attachments = this.apps
      .flatMap((app) => app.attachments)
      .filter(({ addon }) => url.startsWith(`/addons/${addon.id}`));
    return this.resources[url] ?? (url.endsWith('/addon-attachments') ? attachments : attachments[0]?.addon);
  }

  #git({ url = '', headers }: IncomingMessage, response: ServerResponse): unknown {
    const [, name, rest = ''] = /^\/(.+?)\.git\/([^?]*)/.exec(url) ?? [];
    const path = join(this.apps.find((app) => app.name === name)?.gitDir ?? '/nonexistent', rest);
    if (headers.authorization !== `Basic ${btoa(`git:${HEROKU_TOKEN}`)}`)
      return response.writeHead(401).end();
    return existsSync(path) ? response.end(readFileSync(path)) : response.writeHead(404).end();
  }
}

function urlOf(server: Server): string {
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
