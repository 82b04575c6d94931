import { anywhere, atApp, type AppFold, type Area } from '../area.ts';
import { writtenBy } from '../register.ts';
import {
  backupVolume,
  createVolume,
  destroyVolume,
  holdVolume,
  mountVolume,
  moveVolume,
  readyVolume,
  recordHome,
  recordProgress,
  recoverVolume,
  renameVolume,
  returnVolume,
} from './decide-volume.ts';
import { shareVolume } from './decide-share.ts';
import { applyVolume, type OwnVolumeBody } from './fold-volume.ts';
import { shareKey } from './shares.ts';
import { volumeBodies } from './volume-bodies.ts';
import type { VolumeBody, VolumeCommand } from './volume-types.ts';
import { endRoles, publishRoles, renewSecret, replicateVolume } from './decide-roles.ts';
import { handOver, mirrorVolume, publishMirrorRoles, silenceVolume } from './decide-mirror.ts';

const foldVolume: AppFold<OwnVolumeBody> = (app, op, body) =>
  app.change('volumes', body.volume, (volume) => applyVolume(volume, op, body));

export const volumeArea: Area<VolumeBody, VolumeCommand> = {
  bodies: volumeBodies,
  folds: {
    'volume.create': foldVolume,
    'volume.mount': foldVolume,
    'volume.share': (app, op, { type, path, from }) =>
      app.change('shares', shareKey({ type, path }), (share) =>
        writtenBy(op, share, from && { ...from, type, path }),
      ),
    'volume.hold': foldVolume,
    'volume.move': foldVolume,
    'volume.ready': foldVolume,
    'volume.backup': foldVolume,
    'volume.replicate': foldVolume,
    'volume.roles': foldVolume,
    'volume.mirror': foldVolume,
    'volume.mirror-roles': foldVolume,
    'volume.silence': foldVolume,
    'volume.home': foldVolume,
    'volume.destroy': foldVolume,
  },
  commands: {
    'volume.create': { home: atApp, decide: createVolume },
    'volume.rename': { home: atApp, decide: renameVolume },
    'volume.mount': { home: atApp, decide: mountVolume },
    'volume.share': { home: atApp, decide: shareVolume },
    'volume.replicate': { home: atApp, decide: replicateVolume },
    'volume.renewSecret': { home: atApp, decide: renewSecret },
    'volume.mirror': { home: atApp, decide: mirrorVolume },
    'volume.silence': { home: atApp, decide: silenceVolume },
    // Only the volume's peer writes these, and it must see its own writes immediately, so they have no home peer.
    'volume.hold': { home: anywhere, decide: holdVolume },
    'volume.move': { home: anywhere, decide: moveVolume },
    'volume.ready': { home: anywhere, decide: readyVolume },
    'volume.recover': { home: anywhere, decide: recoverVolume },
    'volume.progress': { home: anywhere, decide: recordProgress },
    'volume.return': { home: anywhere, decide: returnVolume },
    'volume.roles': { home: anywhere, decide: publishRoles },
    'volume.endRoles': { home: anywhere, decide: endRoles },
    'volume.mirror-roles': { home: anywhere, decide: publishMirrorRoles },
    'volume.handOver': { home: anywhere, decide: handOver },
    'volume.home': { home: anywhere, decide: recordHome },
    // Each backup has a unique id, so backups cannot conflict.
    'volume.backup': { home: anywhere, decide: backupVolume },
    'volume.destroy': { home: atApp, decide: destroyVolume },
  },
};
