import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { kith } from '../../lib/kith.ts';
import { allAlive } from '../check.ts';
import { Clients, type Access } from '../databases/clients.ts';
import { APP as ROWS_APP, Server } from '../databases/server.ts';
import type { Ack, Attempt } from '../databases/verdict.ts';
import { FilesLab } from '../files/files-lab.ts';
import { APP as NOTES_APP } from '../files/notes-session.ts';
import type { LabHost } from '../host.ts';
import { Lab, type LabOptions } from '../lab.ts';
import { addAddress, soleHolder } from '../laptop/floating.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { FLOATING } from '../network.ts';
import { until } from '../until.ts';
import { STORES, type StoreName } from './checker.ts';
import type { Pace, Role } from './plan.ts';

export type Cast = Readonly<Record<Role, LabHost>>;

/** What `rows-app.ts` needs in PostgreSQL. */
export const TABLES = [
  'CREATE TABLE IF NOT EXISTS writes (id text PRIMARY KEY)',
  'CREATE TABLE IF NOT EXISTS counter AS SELECT 0 AS total',
] as const;

const TIMEOUT_MS = 6_000;
/** Both are below one second, which the verdict takes for a pause. */
const PAUSE_MS = { floating: 400, direct: 850 } as const;
const LOG_MS = 30_000;

/** A home with a floating address, both databases and a volume, to which a laptop writes through apps. */
export class MixedLab extends FilesLab {
  readonly servers: Readonly<Record<Engine, Server>> = {
    postgresql: new Server('postgresql', () => this.running),
    redis: new Server('redis', () => this.running),
  };
  readonly stores: Readonly<Record<StoreName, Clients>> = {
    postgresql: new Clients('app'),
    redis: new Clients('app'),
    volume: this.clients,
  };
  /** Before this time, an owner may have overruled a host that was out of reach. */
  oneWriterSince = 0;

  static override async open(options: Pick<LabOptions, 'hosts' | 'seed' | 'hasDocker'>): Promise<MixedLab> {
    return new MixedLab(await Lab.open({ ...options, startsAlone: true }), new Clients('app'));
  }

  /** Sets up everything on the first host, and then lets the others join. */
  async furnish(pace: Pace): Promise<void> {
    const { lab } = this;
    if (pace === 'fast') await lab.first.kith('protection:set', 'failover=fast');
    await addAddress(lab, FLOATING.ipv4);
    await Promise.all([
      this.deploy({ files: 20, databaseBytes: 1e5, isTied: false }),
      deployRows(lab, Object.values(this.servers)),
    ]);
    await lab.joinOthers();
    await allAlive(lab.hosts);
    await lab.first.api('PATCH', `/apps/${ROWS_APP}/formation/web`, { quantity: lab.hosts.length });
    await this.untilProtected();
    for (const text of TABLES) await this.query(text);
    for (const store of STORES) this.#startWriters(store);
  }

  access(store: StoreName, address: string = FLOATING.ipv4): Access {
    const [app, prefix] = store === 'volume' ? [NOTES_APP, ''] : [ROWS_APP, `${store}/`];
    return { network: this.lab.network.laptop, url: `http://${app}@${address}:8001/${prefix}` };
  }

  /** The writes that went through the floating address. */
  floatingAcks(store: StoreName, since: number): readonly Ack[] {
    return this.stores[store].acks(since).filter(({ writer }) => writer === `${store}-floating`);
  }

  /** The stores that have taken no write through the floating address for this long. */
  stalled(ms: number): readonly StoreName[] {
    return STORES.filter((store) => this.floatingAcks(store, monotonicMs() - ms).length === 0);
  }

  /** Throws unless all stores take writes, and would survive the loss of any host. */
  async cast(): Promise<Cast> {
    const { writer, holder } = await this.ready(0);
    const address = await soleHolder(this.running, FLOATING.ipv4, 0);
    const [pg, redis] = await Promise.all([this.servers.postgresql.ready(0), this.servers.redis.ready(0)]);
    const [stalled] = this.stalled(TIMEOUT_MS / 2);
    if (stalled !== undefined) throw new Error(this.whyStalled(stalled));
    return {
      'pg-primary': pg.primary,
      'pg-follower': pg.follower,
      'pg-witness': this.lab.hosts.length > 2 ? pg.witness : pg.follower,
      'redis-primary': redis.primary,
      'redis-follower': redis.follower,
      'volume-writer': writer,
      'volume-copy': holder,
      address,
      all: address,
    };
  }

  whyStalled(store: StoreName): string {
    const own = this.stores[store].attempts.filter(({ writer }) => writer === `${store}-floating`);
    return `${store} takes no writes (${own.findLast((each) => 'error' in each)?.error})`;
  }

  /** Calls an action of `rows-app.ts`. */
  askRows<T>(action: string, ...args: readonly string[]): Promise<T> {
    return this.askApp(ROWS_APP, action, args);
  }

  /** Repeats a statement until it succeeds. */
  query(text: string): Promise<readonly unknown[]> {
    return until(text, () => this.askRows<readonly unknown[]>('postgresql/query', text), 1_000);
  }

  override async saveLogs(to: string): Promise<void> {
    await super.saveLogs(to);
    for (const { app, topic } of Object.values(this.servers)) {
      const ran = await kith(this.sound.dir, ['logs', '-n', '1500', '-a', app], { withinMs: LOG_MS }).catch(
        () => null,
      );
      writeFileSync(join(to, `${topic}.log`), ran?.stdout ?? '');
    }
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    for (const store of STORES) this.stores[store][Symbol.dispose]();
    await super[Symbol.asyncDispose]();
  }

  protected override get attempts(): readonly Attempt[] {
    return STORES.flatMap((store) => this.stores[store].attempts);
  }

  /** The writers that use a host's own address reach both sides of a split, so they would meet a second primary. */
  #startWriters(store: StoreName): void {
    const { hosts, network } = this.lab;
    const ways = [
      { name: 'floating', address: FLOATING.ipv4, pauseMs: PAUSE_MS.floating },
      ...hosts.map(({ name, index }) => ({
        name,
        address: network.address(index),
        pauseMs: PAUSE_MS.direct,
      })),
    ];
    this.stores[store].add(
      network.laptop,
      ways.map(({ name, address, pauseMs }) => ({
        name: `${store}-${name}`,
        url: this.access(store, address).url,
        timeoutMs: TIMEOUT_MS,
        pauseMs,
      })),
    );
  }
}

/** Deploys `rows-app.ts` with an add-on of each server. */
export async function deployRows(lab: Lab, servers: readonly Server[]): Promise<void> {
  const source = join(lab.dir, 'rows');
  await build({
    input: join(import.meta.dirname, 'rows-app.ts'),
    platform: 'node',
    tsconfig: false,
    logLevel: 'silent',
    output: { dir: source, format: 'cjs', entryFileNames: 'web.js' },
  });
  writeFileSync(join(source, 'Procfile'), 'web: node web.js\n');
  writeFileSync(join(source, 'package.json'), '{}');
  // A container has no Node unless the slug brings it.
  await lab.createApp(ROWS_APP, source, lab.first.engine === null ? 'procfile' : 'nodejs');
  for (const server of servers) await server.create();
}
