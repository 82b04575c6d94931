import { createHash } from 'node:crypto';
import type { VolumeId } from '../../src/ids.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { Command } from '../../src/ledger/command.ts';
import { mountedBy } from '../../src/ledger/volumes/shares.ts';
import type { VolumeShare } from '../../src/ledger/volumes/volume-types.ts';
import type { Random } from './random.ts';
import type { SimPeer } from './sim-peer.ts';
import { restoreApp } from '../ledger/builders.ts';

const TYPES = ['web', 'worker', 'release'] as const;

/** Simulates users who create, mount, share and unshare volumes, each with the view of one peer. */
export class VolumeUsers {
  readonly #random: Random;
  #made = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  next(peer: SimPeer): Command | null {
    const restore = this.#random.chance(0.02) ? restoreOne(peer) : null;
    if (restore !== null) return restore;
    const app = this.#random.chance(0.02) ? this.#random.pick(liveApps(peer)) : undefined;
    if (app === undefined) return null;
    const process = this.#random.pick(TYPES) ?? 'web';
    const unmounted = app.volumes.values().find(({ mount }) => mount === null);
    if (unmounted !== undefined)
      return {
        type: 'volume.mount',
        app: app.id,
        volume: unmounted.id,
        mount: { process, path: '/app/data' },
      };
    const [volume] = app.volumes.keys();
    if (volume === undefined) {
      const place = { peer: peer.peer, copy: this.newCopy() };
      return { type: 'volume.create', app: app.id, volume: this.#newVolume(), name: 'data', place };
    }
    if (this.#random.chance(0.03)) return { type: 'app.destroy', app: app.id };
    const user = this.#random.pick(liveApps(peer)) ?? app;
    if (peer.runtimeKind !== 'docker' || !this.#random.chance(0.2)) return null;
    const share = user.shares.values().find(({ type }) => type === process);
    if (share !== undefined) return unshare(user, share);
    const from = { owner: app.id, volume, isReadOnly: false };
    return { type: 'volume.share', app: user.id, process, path: '/app/shared', from };
  }

  /** A split or a move can leave a process type with volumes on different hosts, or with a destroyed one. */
  repair(peer: SimPeer): Command | null {
    const restore = restoreOne(peer);
    if (restore !== null) return restore;
    const { view } = peer.state.fold;
    for (const app of liveApps(peer)) {
      for (const type of TYPES) {
        // Peers list concurrent volumes in different orders. Each would then leave the repair to the other.
        const mounted = mountedBy(view, app, type).toSorted((a, b) =>
          a.share === null && b.share === null
            ? (a.volume?.id ?? '').localeCompare(b.volume?.id ?? '')
            : Number(a.share !== null) - Number(b.share !== null),
        );
        const host = mounted[0]?.volume?.place.peer;
        const torn = mounted.find(({ volume }) => volume === null || volume.place.peer !== host);
        if (torn?.share != null) return unshare(app, torn.share);
        if (torn?.volume?.place.peer === peer.peer)
          return { type: 'volume.mount', app: app.id, volume: torn.volume.id, mount: null };
      }
    }
    return null;
  }

  newCopy(): string {
    return sha256(`copy ${(this.#made += 1)}`).slice(0, 16);
  }

  #newVolume(): VolumeId {
    const hex = sha256(`volume ${(this.#made += 1)}`);
    const id = `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
    return id as VolumeId;
  }
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function liveApps(peer: SimPeer): readonly App[] {
  return [...peer.state.fold.view.apps.values()].filter(({ destroyed }) => !destroyed);
}

function unshare(app: App, { type, path }: VolumeShare): Command {
  return { type: 'volume.share', app: app.id, process: type, path, from: null };
}

function restoreOne(peer: SimPeer): Command | null {
  const { apps, names } = peer.state.fold.view;
  const app = apps.values().find(({ destroyed, name }) => destroyed && !names.has(name));
  return app === undefined ? null : restoreApp(app);
}
