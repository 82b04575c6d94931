import { z } from 'zod';
import { peerRef } from '../../../src/api/peer-names.ts';
import { planRecovery } from '../../../src/data/backups/plan-recovery.ts';
import { recoveringPeer } from '../../../src/data/backups/recovering-peer.ts';
import { recoveryHosts, tiedHost } from '../../../src/data/backups/recovery-host.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { VolumeRecovery } from '../../../src/interfaces/backups.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { scheduledCopy } from '../../../src/ledger/backups/copies.ts';
import { repositoryOfFile } from '../../../src/ledger/backups/snapshots.ts';
import { askBackupPeer, mustReachPeer } from './backup-service.ts';
import { type BackupParts, RESTIC_MS, isPeerAlive, presentOf, ownedVolume } from './parts.ts';
import { promoteFollower } from './promote-follower.ts';
import { promoteMirror } from './promote-mirror.ts';
import { hostedDatabases } from './recover-databases.ts';
import { recoverFromBackup } from './recover-volume.ts';
import { resticVersionOn } from './restic/restic-hosts.ts';

type Notes = Promise<readonly string[]>;

/** Brings back the volumes of dead hosts: from a follower, a mirror or a backup. */
export class Recoveries {
  readonly #parts: BackupParts;
  readonly #running = new Map<VolumeId, { readonly wish: string; readonly notes: Notes }>();

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  async recover(recovery: VolumeRecovery): Notes {
    const parts = this.#parts;
    const promoted = (await promoteFollower(parts, recovery)) ?? (await promoteMirror(parts, recovery));
    if (promoted !== null && ownedVolume(parts, recovery).volume.recovery === undefined) return promoted;
    return [...(promoted ?? []), ...(await this.#fromBackup(recovery))];
  }

  async promote(volume: VolumeRef, silent: PeerId): Promise<readonly string[] | null> {
    const asked = { ...volume, peer: null, backup: null };
    // The host stays a member. `replaces` only accepts a follower that has just taken over by itself.
    const notes = await promoteFollower(this.#parts, { ...asked, replaces: silent });
    return notes ?? promoteMirror(this.#parts, asked);
  }

  /** A recovery outlives its client, so a repeated request waits for the same result. */
  recoverHere(asked: Omit<VolumeRecovery, 'peer'>): Notes {
    const wish = `${asked.backup} ${asked.into}`;
    const running = this.#running.get(asked.volume);
    if (running?.wish === wish) return running.notes;
    if (running !== undefined)
      throw new PlatformError(
        'conflict',
        `"${this.#parts.name}" is still recovering the volume from another backup`,
        { hint: 'Try again when that has ended' },
      );
    const notes = recoverFromBackup(this.#parts, asked).finally(() => this.#running.delete(asked.volume));
    this.#running.set(asked.volume, { wish, notes });
    return notes;
  }

  async #fromBackup(recovery: VolumeRecovery): Notes {
    const parts = this.#parts;
    const view = parts.localPeer.view();
    const peer = recoveringPeer(view, { ...recovery, peer: await this.#hostFor(recovery) }, (id) =>
      isPeerAlive(parts, id),
    );
    const { peer: named, replaces: _replaces, ...asked } = recovery;
    if (peer === parts.localPeer.self) return this.recoverHere(asked);
    mustReachPeer(parts, peer);
    if (!(await this.#canRead(peer, recovery)))
      throw new PlatformError(
        'conflict',
        `Cannot recover from a restic backup on "${peerRef(view, peer).name}": it lacks restic`,
        {
          hint: 'Choose another host, or run `sudo apt install restic` there',
        },
      );
    const notes = await askBackupPeer(
      parts,
      peer,
      { do: 'recover', ...asked },
      z.array(z.string()),
      RESTIC_MS,
    );
    return named === peer ? notes : [...notes, `The volume is now on "${peerRef(view, peer).name}"`];
  }

  async #hostFor(asked: VolumeRecovery): Promise<PeerId> {
    const parts = this.#parts;
    if (asked.peer !== null && asked.replaces === undefined) return asked.peer;
    const [view, present, owned] = [parts.localPeer.view(), presentOf(parts), ownedVolume(parts, asked)];
    const dumps = hostedDatabases(parts, asked.app).flatMap(({ dump }) =>
      dump === undefined ? [] : scheduledCopy(dump),
    );
    const fixed = tiedHost(view, present, owned) ?? asked.peer;
    if (fixed !== null) return fixed;
    for (const host of recoveryHosts(view, present, owned, parts.localPeer.self, dumps))
      if (await this.#canRead(host, asked).catch(() => false)) return host;
    return parts.localPeer.self;
  }

  async #canRead(host: PeerId, asked: VolumeRecovery): Promise<boolean> {
    const parts = this.#parts;
    const plan = planRecovery(parts.localPeer.view(), presentOf(parts), ownedVolume(parts, asked), asked);
    const file = plan.tag === 'backup' && plan.backup?.kind === 'scheduled' ? plan.backup.stored.file : null;
    return file === null || repositoryOfFile(file) === null || (await resticVersionOn(parts, host)) !== null;
  }
}
