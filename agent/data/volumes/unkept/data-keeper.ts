/*
 * Moves the data that a dyno has written into new volumes, without losing its last writes:
 *
 * 1. The order goes to the disk (keep-orders.ts). From then on, nothing removes the dyno's files, and no dyno or copy
 *    touches the volumes.
 * 2. The volumes are mounted in the ledger, which stops the dyno as any mount does.
 * 3. Once the dyno has exited, its files are copied into the volumes.
 * 4. The order is deleted. The old dyno can now be removed, and its successor starts.
 *
 * Steps 2 and 3 are repeated until they succeed, also after a restart. If the dyno exits early, step 3 comes first.
 */
import { DamagedContainer } from '../../../../src/dynos/containers/damaged-container.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { AppId, DynoId, VolumeId } from '../../../../src/ids.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../../src/interfaces/logs.ts';
import type { LeftFiles, Runtime } from '../../../../src/interfaces/runtime.ts';
import type { KeepOrder, KeepPart } from '../../../../src/interfaces/unkept-files.ts';
import type { Volume } from '../../../../src/ledger/volumes/volume-types.ts';
import { unkeptPaths } from '../../../../src/lib/reports/unkept-data.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { isEmptyFolder } from '../../../lib/files/disk.ts';
import { freeBytesOf, UNPACK_RESERVE_MIB } from '../../../lib/files/keep-room.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import type { VolumeFolders } from '../volume-folders.ts';
import type { KeepOrders } from './keep-orders.ts';

const AGAIN = { firstMs: 1_000, maxMs: 30_000 };
const READY_MS = 10_000;
const MIB = 1024 ** 2;

export type DataKeeperParts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'command' | 'when'>;
  readonly runtime: Pick<Runtime, 'leftFiles'>;
  readonly folders: VolumeFolders;
  readonly orders: KeepOrders;
  readonly logs: Pick<Logs, 'append'>;
  readonly closing: AbortSignal;
  /** Whether the dyno is still meant to run. */
  readonly isRunning: (dyno: DynoId) => boolean;
  /** The known size of a dyno's data at these paths. */
  readonly bytesAt: (dyno: DynoId, paths: readonly string[]) => number;
  /** These paths of the dyno are in volumes now, so they need no copy in the trash. */
  readonly onSaved?: (dyno: DynoId, paths: readonly string[]) => Promise<void>;
};

export class DataKeeper {
  readonly #parts: DataKeeperParts;
  readonly #inTurn = oneAtATime();
  /** Why the latest copy failed. */
  readonly #failures = new Map<DynoId, string>();
  /** Why a volume lacks files although its order has ended. */
  readonly #lacks = new Map<VolumeId, PlatformError>();

  constructor(parts: DataKeeperParts) {
    this.#parts = parts;
  }

  start(chores: Chores): void {
    const { orders, localPeer } = this.#parts;
    chores.keepEach({
      name: "keep dynos' data",
      watch: () => [orders.all()],
      due: () => orders.all(),
      workOf: ({ app, type, dyno }) => `move the data of ${type} of ${app} into a volume (${dyno})`,
      run: async ({ dyno }) => {
        await this.#mount(dyno);
        // After a reboot, no removal may come.
        if (!this.#parts.isRunning(dyno)) await this.#save(dyno);
        await localPeer.when(() => orders.of(dyno) === undefined, { withinMs: AGAIN.firstMs });
      },
      untilNotDue: true,
      retry: AGAIN,
      withinMs: UNTIL_STUCK,
    });
  }

  async accept(order: KeepOrder): Promise<void> {
    const { orders, localPeer, folders, isRunning } = this.#parts;
    const isHere = (): boolean =>
      order.parts.every((part) => this.#volumeAt(order.app, part)?.ready === true);
    if (!(await localPeer.when(isHere, { withinMs: READY_MS })))
      throw refusal('the volume is not ready on its host', 'Run the command again');
    await this.#inTurn(async () => {
      const open = orders.of(order.dyno);
      if (open !== undefined && order.parts.every(({ volume }) => orders.filling(volume) === open)) return;
      if (open !== undefined)
        throw refusal('it is on its way to another volume', 'See `kith volumes -a APP`');
      for (const { volume, copy } of order.parts) {
        if (orders.filling(volume) !== undefined || !(await isEmptyFolder(folders.path(volume, copy))))
          throw refusal('a volume of that name already has files', 'Choose another name');
      }
      await this.#mustHaveRoom(order);
      if (!isRunning(order.dyno)) throw refusal('the dyno has just stopped', 'See `kith ps -a APP`');
      await orders.set({ ...order, isMounted: false, isSaved: false });
    });
  }

  /** Call before a dyno is removed. Rejects while its files are still needed. */
  async release(dyno: DynoId): Promise<void> {
    if (this.#parts.orders.isDamaged(dyno)) throw refusal('its order is damaged', 'See `kith doctor`');
    const { orders, localPeer, closing } = this.#parts;
    const isSaved = (): boolean => orders.of(dyno)?.isSaved !== false;
    if (isSaved()) return;
    const saving = this.#save(dyno).catch((error: unknown) => {
      if (!(error instanceof DamagedContainer)) throw error;
      // The order's own chore reports it.
      return localPeer.when(isSaved, { withinMs: Infinity, signal: AbortSignal.any([closing]) });
    });
    if (await saving) return;
    throw new PlatformError('unavailable', 'Cannot copy the data of a dyno that is still running');
  }

  /** Waits at most `withinMs`, and tells whether the volume has its files by then. */
  async isKept(id: VolumeId, withinMs: number): Promise<boolean> {
    const { orders, localPeer } = this.#parts;
    if (!(await localPeer.when(() => orders.filling(id) === undefined, { withinMs }))) {
      const open = orders.filling(id);
      const failure = open && this.#failures.get(open.dyno);
      if (failure === undefined) return false;
      const hint = 'The files are safe, and Kith keeps trying. The dynos start once it succeeds';
      throw refusal(failure, hint);
    }
    const lack = this.#lacks.get(id);
    if (lack !== undefined) throw lack;
    return true;
  }

  /** Otherwise the app would stop, and stay down until somebody frees space. */
  async #mustHaveRoom(order: KeepOrder): Promise<void> {
    const { folders, bytesAt } = this.#parts;
    const [first] = order.parts;
    const bytes = bytesAt(order.dyno, pathsOf(order));
    if (first === undefined || bytes === 0) return;
    const roomBytes = (await freeBytesOf(folders.path(first.volume, first.copy))) - UNPACK_RESERVE_MIB * MIB;
    if (bytes <= roomBytes) return;
    throw refusal(
      `its databases have ${Math.ceil(bytes / MIB)} MiB, and its host has room for ${Math.max(0, Math.floor(roomBytes / MIB))} MiB`,
      'The dyno keeps running. Free some space on its host, and run the command again',
    );
  }

  async #create(order: KeepOrder): Promise<void> {
    if (order.creates)
      await (await import('./create-declared.ts')).createDeclared(this.#parts.localPeer, order);
  }

  async #mount(dyno: DynoId): Promise<void> {
    const { orders, localPeer } = this.#parts;
    const order = orders.of(dyno);
    if (order === undefined || order.isMounted) return;
    await this.#noting(dyno, async () => {
      await this.#create(order);
      for (const part of order.parts) {
        const { volume, path } = part;
        const app = localPeer.view().apps.get(order.app);
        if (app?.destroyed !== false || !app.volumes.has(volume)) continue;
        if (order.creates && !(await import('./create-declared.ts')).mayMount(localPeer, order, part))
          continue;
        const mount = { process: order.type, path };
        await localPeer.command({ type: 'volume.mount', app: app.id, volume, mount }, BY_KITH);
      }
    });
    await this.#inTurn(() => orders.set({ ...(orders.of(dyno) ?? order), isMounted: true }));
  }

  /** False if the dyno still runs. */
  #save(dyno: DynoId): Promise<boolean> {
    const { orders, runtime } = this.#parts;
    return this.#inTurn(async () => {
      const order = orders.of(dyno);
      if (order === undefined || order.isSaved) return true;
      const files = await runtime.leftFiles?.(dyno);
      if (files == null) return false;
      await this.#noting(dyno, async () => {
        await this.#create(order);
        for (const part of order.parts) await this.#fill(order, part, files);
      });
      await this.#parts.onSaved?.(dyno, pathsOf(order));
      await orders.set({ ...order, isSaved: true });
      return true;
    });
  }

  async #fill(order: KeepOrder, part: KeepPart, files: LeftFiles): Promise<void> {
    const { fillVolume } = await import('./fill-volume.ts');
    const isHere = (): boolean => this.#volumeAt(order.app, part) !== undefined;
    const lack = await fillVolume(this.#parts, { order, part, files, isHere });
    if (lack !== null) this.#lacks.set(part.volume, refusal(lack.found, lack.hint));
  }

  #volumeAt(app: AppId, { volume, copy }: KeepPart): Volume | undefined {
    const { localPeer } = this.#parts;
    const found = localPeer.view().apps.get(app)?.volumes.get(volume);
    return found?.place.peer === localPeer.self && found.place.copy === copy ? found : undefined;
  }

  async #noting(dyno: DynoId, work: () => Promise<void>): Promise<void> {
    try {
      await work();
      this.#failures.delete(dyno);
    } catch (error) {
      this.#failures.set(dyno, messageOf(error));
      throw error;
    }
  }
}

function pathsOf({ parts }: KeepOrder): readonly string[] {
  return parts.flatMap(({ data }) => (data.isWhole ? data.folder : unkeptPaths(data)));
}

function refusal(found: string, hint: string): PlatformError {
  return new PlatformError('conflict', `Cannot keep the dyno's data: ${found}`, { hint });
}
