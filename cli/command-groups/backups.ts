import { entry, type CommandGroup } from './entry.ts';

export const backups: CommandGroup = {
  title: 'Backups',
  commands: {
    backups: entry('list all copies of data, and backup schedules', () => import('../commands/backups.ts')),
    'backups:schedule': entry('schedule backups', () => import('../commands/backups-schedule.ts')),
    'backups:unschedule': entry('end a backup schedule', () => import('../commands/backups-unschedule.ts')),
    'backups:run': entry('run a backup schedule now', () => import('../commands/backups-run.ts')),
    'backups:cancel': entry('cancel a running backup', () => import('../commands/backups-cancel.ts')),
    'backups:restore': entry(
      'restore a database, volume, file or folder',
      () => import('../commands/backups-restore.ts'),
    ),
    'backups:download': entry(
      'save a backup to a local file',
      () => import('../commands/backups-download.ts'),
    ),
    'backups:destroy': entry('delete a backup', () => import('../commands/backups-destroy.ts')),
    'pg:rollback': entry(
      'restore a database as it was at any time',
      () => import('../commands/pg-rollback.ts'),
    ),
    'pg:history': entry(
      'show how far databases can be rolled back',
      () => import('../commands/pg-history.ts'),
    ),
    'pg:history:set': entry(
      'keep a history for rollbacks, or change its limits',
      () => import('../commands/pg-history-set.ts'),
    ),
    'pg:history:destroy': entry(
      'delete the history and stop keeping it',
      () => import('../commands/pg-history-destroy.ts'),
    ),
    kept: entry('list data that hosts have set aside', () => import('../commands/kept.ts')),
    'kept:open': entry('load kept data into a new database', () => import('../commands/kept-open.ts')),
    'kept:destroy': entry('delete kept data', () => import('../commands/kept-destroy.ts')),
    'cluster:backup': entry(
      'back up the cluster to one sealed file',
      () => import('../commands/cluster-backup.ts'),
    ),
    'cluster:restore': entry(
      'restore a cluster on a new host',
      () => import('../commands/cluster-restore.ts'),
    ),
    export: entry('save an app as a folder for Docker Compose', () => import('../commands/export.ts')),
  },
};
