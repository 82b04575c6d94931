import { ENGINES } from '../../../src/lib/databases/engines.ts';
import type { Logger } from 'pino';
import type { Holding } from '../../../src/api/inventory/holdings.ts';
import type { DataSizeResource } from '../../../src/api/inventory/inventory-types.ts';
import type { Addons } from '../../../src/interfaces/addons.ts';
import type { Volumes } from '../../../src/interfaces/volumes.ts';
import { snapshotsOf } from '../../../src/ledger/backups/snapshots.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { RecentResults } from './recent-results.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';

type Parts = {
  readonly volumes: Pick<Volumes, 'status'>;
  readonly addons: Pick<Addons, 'bytes'>;
  readonly log: Logger;
};

const KEEP_MS = 60_000;
/** Clients poll the list that shows these sizes. */
const KEEP_VOLUMES_MS = 24 * 3_600_000;
const QUERY_MS = 3_000;
/** No measurement begins after this time, so that the response is in time. A repeated request continues. */
const START_WITHIN_MS = 4_000;

/** Measures data on request, one item at a time on each host. */
export class DataSizes {
  /** What `measureVolumes` has found so far. */
  readonly volumeBytes: Map<VolumeId, number> = new Map();
  readonly #volumes = new RecentResults<void>(KEEP_VOLUMES_MS);
  readonly #parts: Parts;
  readonly #recent = new RecentResults<number | null>(KEEP_MS);

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Leaves out data whose size is unknown. */
  async of(holdings: readonly Holding[]): Promise<readonly DataSizeResource[]> {
    const deadline = performance.now() + START_WITHIN_MS;
    const byHost = Map.groupBy(holdings, ({ store }) => store && writerOf(store.volume));
    const sizes: DataSizeResource[] = [];
    await Promise.all(
      [...byHost.values()].map(async (own) => {
        for (const holding of own) {
          const { id, type, sharesStore } = holding;
          const bytes =
            performance.now() < deadline ? await this.#recent.get(id, () => this.#measure(holding)) : null;
          if (bytes === null) sizes.push(...sizesOfBackups(holding).slice(0, 1));
          else sizes.push({ id, bytes, of: type === 'redis' && sharesStore ? 'server' : 'data' });
        }
      }),
    );
    return sizes;
  }

  async measureVolumes(all: readonly OwnedVolume[]): Promise<void> {
    const measure = async ({ app, volume: { id } }: OwnedVolume): Promise<void> => {
      const status = await this.#parts.volumes.status({ app: app.id, volume: id }).catch(() => null);
      if (status?.bytes != null) this.volumeBytes.set(id, status.bytes);
      if (status?.isMeasuring === true) this.#volumes.forget(id);
    };
    await Promise.all(
      Map.groupBy(all, ({ volume }) => writerOf(volume))
        .values()
        .map(async (own) => {
          for (const owned of own) await this.#volumes.get(owned.volume.id, () => measure(owned));
        }),
    );
  }

  async #measure({ id, type, addon, store }: Holding): Promise<number | null> {
    const { volumes, addons, log } = this.#parts;
    try {
      if (addon !== null && type !== 'volume' && ENGINES[type].hasDumpBackups)
        return await addons.bytes(addon, AbortSignal.timeout(QUERY_MS));
      return store && (await volumes.status({ app: store.app.id, volume: store.volume.id })).bytes;
    } catch (err) {
      // `doctor` already reports a host or server that is down.
      log.debug({ id, err }, 'failed to measure data');
      return null;
    }
  }
}

function sizesOfBackups({ id, addon, store, copies }: Holding): readonly DataSizeResource[] {
  return copies.flatMap((copy) => {
    if (copy.kind !== 'scheduled' || (addon !== null && copy.subject.type !== 'database')) return [];
    const part =
      copy.subject.type === 'cluster' ? store && snapshotsOf(copy.stored, store.volume.id)[0] : copy.stored;
    return part ? [{ id, bytes: part.file.bytes, of: 'backup' } as const] : [];
  });
}
