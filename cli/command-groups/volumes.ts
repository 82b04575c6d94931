import { entry, type CommandGroup } from './entry.ts';

export const volumes: CommandGroup = {
  title: 'Volumes',
  commands: {
    volumes: entry('list volumes', () => import('../commands/volumes.ts')),
    'volumes:create': entry('create a volume', () => import('../commands/volumes-create.ts')),
    'volumes:info': entry('show a volume', () => import('../commands/volumes-info.ts')),
    'volumes:mount': entry(
      'mount a volume in the dynos of a process type',
      () => import('../commands/volumes-mount.ts'),
    ),
    'volumes:unmount': entry('unmount a volume', () => import('../commands/volumes-unmount.ts')),
    'volumes:share': entry(
      'mount a volume in another process type or app',
      () => import('../commands/volumes-share.ts'),
    ),
    'volumes:unshare': entry('unmount a shared volume', () => import('../commands/volumes-unshare.ts')),
    'volumes:set': entry('change a setting of a volume', () => import('../commands/volumes-set.ts')),
    'volumes:unset': entry('reset a setting of a volume', () => import('../commands/volumes-unset.ts')),
    'volumes:replicate': entry(
      'keep a live copy of a volume on another host',
      () => import('../commands/volumes-replicate.ts'),
    ),
    'volumes:move': entry('move a volume to another peer', () => import('../commands/volumes-move.ts')),
    'volumes:backup': entry(
      'back up a volume to a local file or another peer',
      () => import('../commands/volumes-backup.ts'),
    ),
    'volumes:backups': entry(
      'list volume backups stored on peers',
      () => import('../commands/volumes-backups.ts'),
    ),
    'volumes:backups:destroy': entry(
      'delete a volume backup stored on a peer',
      () => import('../commands/volumes-backups-destroy.ts'),
    ),
    'volumes:restore': entry(
      'restore a volume from a backup',
      () => import('../commands/volumes-restore.ts'),
    ),
    'volumes:recover': entry(
      "recover a dead host's volume from its newest copy",
      () => import('../commands/volumes-recover.ts'),
    ),
    'volumes:destroy': entry('destroy a volume', () => import('../commands/volumes-destroy.ts')),
  },
};
