import type { AppId, DynoId } from '../../../../src/ids.ts';
import { Counter } from '../../../lib/counter.ts';

/** Identifies the app and client limits that a request counts against. */
export type Asker = {
  /** Null for a request from another router, which has already counted it against the app and client. */
  readonly app: AppId | null;
  /** See `clientOf`. */
  readonly client: string;
  /** The request asks for a protocol upgrade and may last for days. */
  readonly isUpgrade: boolean;
};

/** Counts ordinary requests and upgrades separately. */
class Load<Key> {
  total = 0;
  readonly requests = new Counter<Key>();
  readonly upgrades = new Counter<Key>();

  add(key: Key, isUpgrade: boolean): void {
    this.total += 1;
    (isUpgrade ? this.upgrades : this.requests).add(key);
  }

  remove(key: Key, isUpgrade: boolean): void {
    this.total -= 1;
    (isUpgrade ? this.upgrades : this.requests).remove(key);
  }
}

/** Counts requests in flight per dyno, per app and per client of each app. */
export class Loads {
  readonly dynos = new Load<DynoId>();
  /** Each app's load is keyed by client. */
  readonly #apps = new Map<AppId, Load<string>>();

  isAt(dyno: DynoId): boolean {
    return this.dynos.requests.get(dyno) + this.dynos.upgrades.get(dyno) > 0;
  }

  ofApp(app: AppId): number {
    return this.#apps.get(app)?.total ?? 0;
  }

  /** Counts the client's requests of the same kind (ordinary or upgrade) to this app. */
  ofClient({ app, client, isUpgrade }: Asker): number {
    const load = app === null ? undefined : this.#apps.get(app);
    return (isUpgrade ? load?.upgrades : load?.requests)?.get(client) ?? 0;
  }

  add(dyno: DynoId, { app, client, isUpgrade }: Asker): void {
    this.dynos.add(dyno, isUpgrade);
    if (app === null) return;
    let load = this.#apps.get(app);
    if (load === undefined) this.#apps.set(app, (load = new Load()));
    load.add(client, isUpgrade);
  }

  remove(dyno: DynoId, { app, client, isUpgrade }: Asker): void {
    this.dynos.remove(dyno, isUpgrade);
    if (app !== null) this.#apps.get(app)?.remove(client, isUpgrade);
  }

  /** Removes entries of idle apps. Runs on each new table, not after each request. */
  tidy(): void {
    for (const [app, { total }] of this.#apps) if (total === 0) this.#apps.delete(app);
  }
}
