// @module-tag restic
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { AgentFolderBackups } from '../../../agent/data/backups/host-folders/folder-backups.ts';
import {
  type FolderReading,
  folderService,
} from '../../../agent/data/backups/host-folders/folder-service.ts';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { openFiles } from '../../../agent/data/backups/restic/open-files.ts';
import { removeUnrecorded } from '../../../agent/data/backups/restic/upkeep.ts';
import { ResticWorkspace } from '../../../agent/data/backups/restic/workspace.ts';
import { deviceOf } from '../../../agent/lib/files/device-of.ts';
import { askPeer } from '../../../agent/lib/peer-service/ask.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { clusterWithApp } from '../../ledger/builders.ts';

test("a restore point's clean-up spares the snapshot of a folder that its host is reading for another", async () => {
  await using dir = await tempDir();
  const [self, photos, { signal }] = ['self' as PeerId, join(dir.path, 'photos'), new AbortController()];
  await mkdir(photos);
  await writeFile(join(photos, 'cat'), 'cat');
  const repository = { target: { type: 'peer', peer: self }, name: 'r', passphrase: null } as const;
  const { view } = clusterWithApp(1)[0]!;
  const schedules = new Map([['s', { ...repository, repository: 'r', subject: { type: 'cluster' } }]]);
  let handler: Parameters<Mesh['serve']>[1];
  const parts = {
    dir,
    name: 'ash',
    closing: signal,
    localPeer: {
      self,
      when: async () => true,
      peers: () => [],
      view: () => ({ ...view, backups: { ...view.backups, schedules } }),
    },
    resticWorkspace: new ResticWorkspace(dir.path),
    log: pino({ enabled: false }),
    mesh: {
      serve: (_: string, served: typeof handler) => (handler = served),
      nameOf: String,
      async open() {
        const [near, far] = duplexPair();
        void handler(far, self);
        return near;
      },
    },
    hostFolders: {
      // The last look at the folder comes just after restic has stored the snapshot.
      async sight() {
        using _ = parts.resticWorkspace.claim('r');
        await removeUnrecorded(parts, 'r', openFiles(parts, repository, signal));
        return { state: 'ready', device: deviceOf(photos), place: { realPath: photos, fileSystem: 'ext4' } };
      },
    },
  } as unknown as BackupParts;
  const running = { start: () => ({ signal, report() {}, [Symbol.dispose]() {} }) };
  new AgentFolderBackups(parts, running as never).serve();
  const order = {
    name: 'photos',
    schedule: 's',
    repository: 'r',
    choice: 'c',
    parent: null,
    expectedBytes: 0,
  };
  const { snapshot } = (await askPeer(parts.mesh, self, folderService, { do: 'read', ...order } as never, {
    withinMs: 60_000,
  })) as FolderReading;
  expect(await readdir(join(dir.path, 'backups/r/snapshots'))).toEqual([snapshot?.id]);
});
