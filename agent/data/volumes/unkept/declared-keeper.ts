/*
 * Gives each `VOLUME` of a pulled image a volume, however the image was deployed. It acts when a dyno is about to start,
 * or has just ended:
 *
 * 1. The host of a new dyno first asks the others, because the volume belongs where the files are. The dyno
 *    does not start while a host that has some is silent.
 * 2. The host with the earlier dyno writes an order for that dyno's files. Without one, the new dyno's host writes an
 *    order for empty volumes, which the runtime fills from the image.
 * 3. data-keeper.ts creates, mounts and fills the volumes, also after a crash. The mount replaces the waiting dyno.
 */
import { randomBytes } from 'node:crypto';
import {
  declaredBy,
  duePaths,
  dynosOn,
  hasFilesAt,
  mayKeepOn,
} from '../../../../src/dynos/containers/plan-declared.ts';
import type { WantedSlot } from '../../../../src/dynos/placement/types.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AppId, DynoId, ProcessType } from '../../../../src/ids.ts';
import type { LocalPeer, PeerStatus } from '../../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../../src/interfaces/logs.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import type { TrashableDyno } from '../../../../src/interfaces/unkept-files.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import type { Release } from '../../../../src/ledger/releases/release-types.ts';
import { declaredVolumeId } from '../../../../src/ledger/volumes/declared-volume.ts';
import { mountPaths } from '../../../../src/ledger/volumes/shares.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { DISPOSABLE_VAR } from '../../../../src/lib/reports/unkept-data.ts';
import { releaseOfType } from '../../../../src/ledger/outcomes/resumed.ts';
import { askPeer } from '../../../lib/peer-service/ask.ts';
import type { PeerService } from '../../../lib/peer-service/service.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import type { DynoTrash } from './dyno-trash.ts';
import type { KeepOrders } from './keep-orders.ts';
import { hostOfPreviousRelease } from '../../../../src/previous-release.ts';

export type Kind = { readonly app: AppId; readonly type: ProcessType };

const [ASK_MS, MOUNT_MS] = [5_000, 60_000];

export type DeclaredKeeperParts = {
  readonly mesh: Mesh;
  readonly service: PeerService<Kind, boolean>;
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'when'>;
  readonly orders: KeepOrders;
  readonly trash: Pick<DynoTrash, 'untaken'>;
  readonly isUp: (dyno: DynoId) => boolean;
  /** The release's value of `DISPOSABLE_VAR`. Throws while the app's key is missing. */
  readonly disposableIn: (app: App, release: Release) => string | undefined;
  readonly logs: Pick<Logs, 'append'>;
};

export class DeclaredKeeper {
  readonly #parts: DeclaredKeeperParts;
  readonly #inTurn = oneAtATime();

  constructor(parts: DeclaredKeeperParts) {
    this.#parts = parts;
  }

  /** Resolves once the dyno may start, or has been outdated by its volumes. */
  async beforeStart(dyno: DynoId, slot: WantedSlot, signal: AbortSignal): Promise<void> {
    const { localPeer } = this.#parts;
    const kind = { app: slot.app, type: slot.type };
    const paths = this.#due(kind);
    if (paths.length === 0) return;
    const others = localPeer.peers().filter(({ peer }) => peer !== localPeer.self);
    const answers = await Promise.all(others.map((host) => this.#ask(host, kind)));
    signal.throwIfAborted();
    if (!answers.includes(true) && !(await this.order(kind, null))) {
      const silent = others.find((host, at) => answers[at] === null && this.#hasFiles(host, kind, paths));
      if (silent !== undefined) throw awaitsHost(silent, paths);
      if (!(await this.order(kind, dyno))) return;
    }
    const isMounted = (app = localPeer.view().apps.get(slot.app)): boolean =>
      app === undefined || paths.every((path) => mountPaths(app, slot.type).includes(path));
    if (!(await localPeer.when(isMounted, { withinMs: MOUNT_MS, signal })))
      throw new PlatformError('unavailable', "the volumes for the image's data are not ready");
  }

  /** Call before an ended dyno's files go to the trash. */
  async afterEnd(dyno: DynoId): Promise<void> {
    const record = this.#parts.trash.untaken().get(dyno);
    if (record === undefined) return;
    const kind = { app: record.app, type: record.type as ProcessType };
    if (this.#sourceOf(kind)?.[0] === dyno) await this.order(kind, null);
  }

  /**
   * Writes an order for the type's due paths, if their volumes belong on this host.
   * @param starting the new dyno. It gets empty volumes unless an earlier dyno has files here
   * @returns whether this host has an order for the type
   */
  order(kind: Kind, starting: DynoId | null): Promise<boolean> {
    const { localPeer, orders, logs, isUp } = this.#parts;
    return this.#inTurn(async () => {
      if (orders.all().some(({ app, type }) => app === kind.app && type === kind.type)) return true;
      const [view, paths] = [localPeer.view(), this.#due(kind)];
      const app = view.apps.get(kind.app);
      const [dyno = starting, record] = this.#sourceOf(kind) ?? [];
      if (app === undefined || dyno === null || paths.length === 0) return false;
      if (!mayKeepOn(view, app, kind.type, localPeer.self)) return false;
      // A dyno that serves on another host has newer files, for example because this host was down.
      if (starting === null && !isUp(dyno) && this.#servesElsewhere(kind)) return false;
      const stores = [
        ...(record?.mounts ?? []),
        ...declaredBy(record && app.releases.get(record.release), kind.type),
      ];
      const parts = paths.map((path) => ({
        volume: declaredVolumeId(kind.app, kind.type, path),
        copy: randomBytes(8).toString('hex'),
        path,
        data: { folder: path, databases: [], isWhole: true },
        // A path that is new in this image takes the old dyno's files only if that dyno wrote there.
        ...(record && !stores.some((outer) => isWithin(outer, path)) && { ifWrittenSince: record.since }),
      }));
      await orders.set({ ...kind, dyno, parts, creates: true, isMounted: false, isSaved: !record });
      for (const path of paths) {
        const text = `Creating a volume for the image's VOLUME ${JSON.stringify(path)}`;
        logs.append({ app: kind.app, source: 'heroku', process: `${kind.type}.1`, text });
      }
      return true;
    });
  }

  #due({ app: id, type }: Kind): readonly string[] {
    const { localPeer, disposableIn } = this.#parts;
    const app = localPeer.view().apps.get(id);
    const release = app && releaseOfType(app, type);
    const declared = declaredBy(release, type);
    if (app === undefined || release === undefined || duePaths(app, type, declared).length === 0) return [];
    // An older host would not give up its dyno's files, and an empty volume would hide them.
    if (hostOfPreviousRelease(localPeer.peers()) !== undefined) return [];
    return duePaths(app, type, declared, disposableIn(app, release));
  }

  /** The local dyno whose files count: the one that serves, or else the one that the others were to replace. */
  #sourceOf({ app, type }: Kind): readonly [DynoId, TrashableDyno] | undefined {
    const { trash, isUp } = this.#parts;
    const own = [...trash.untaken()]
      .filter(([, each]) => each.app === app && each.type === type && each.index === 1)
      .filter(([, { isOneOff, format }]) => !isOneOff && format === 'image')
      .sort(([, a], [, b]) => a.since - b.since);
    return own.findLast(([dyno]) => isUp(dyno)) ?? own[0];
  }

  /** Null without an answer. */
  async #ask({ peer, verdict }: PeerStatus, kind: Kind): Promise<boolean | null> {
    if (verdict !== 'alive') return null;
    return await askPeer(this.#parts.mesh, peer, this.#parts.service, kind, { withinMs: ASK_MS }).catch(
      () => null,
    );
  }

  #hasFiles(host: PeerStatus, kind: Kind, paths: readonly string[]): boolean {
    const app = this.#parts.localPeer.view().apps.get(kind.app);
    if (app === undefined) return false;
    return dynosOn(host, app.id, kind.type).some((dyno) => paths.some((path) => hasFilesAt(app, dyno, path)));
  }

  #servesElsewhere(kind: Kind): boolean {
    const { localPeer } = this.#parts;
    return localPeer
      .peers()
      .filter(({ peer, verdict }) => peer !== localPeer.self && verdict === 'alive')
      .some((host) => dynosOn(host, kind.app, kind.type).some(({ phase }) => phase === 'up'));
  }
}

function awaitsHost({ facts }: PeerStatus, paths: readonly string[]): PlatformError {
  return new PlatformError(
    'unavailable',
    `The files of the image's VOLUME are on "${facts?.name}", which does not answer. To start without them, add ${JSON.stringify(paths.join(','))} to the config var ${DISPOSABLE_VAR}`,
  );
}
