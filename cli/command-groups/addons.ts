import { entry, type CommandGroup } from './entry.ts';

export const addons: CommandGroup = {
  title: 'Add-ons',
  commands: {
    addons: entry('list add-ons', () => import('../commands/addons.ts')),
    'addons:create': entry('create an add-on', () => import('../commands/addons-create.ts')),
    'addons:info': entry('show an add-on', () => import('../commands/addons-info.ts')),
    'addons:attach': entry(
      'attach an existing add-on to an app',
      () => import('../commands/addons-attach.ts'),
    ),
    'addons:detach': entry('detach an add-on from an app', () => import('../commands/addons-detach.ts')),
    'addons:upgrade': entry("change an add-on's plan", () => import('../commands/addons-upgrade.ts')),
    'addons:rename': entry('rename an add-on', () => import('../commands/addons-rename.ts')),
    'addons:open': entry(
      "print the link to an add-on's dashboard",
      () => import('../commands/addons-open.ts'),
    ),
    'addons:wait': entry('wait until an add-on is provisioned', () => import('../commands/addons-wait.ts')),
    'addons:destroy': entry('destroy an add-on', () => import('../commands/addons-destroy.ts')),
    'addons:trash': entry(
      'list destroyed add-ons whose data is still kept',
      () => import('../commands/addons-trash.ts'),
    ),
    'addons:restore': entry(
      'restore a destroyed add-on with its data',
      () => import('../commands/addons-restore.ts'),
    ),
    'addons:discard': entry(
      'delete the data of a destroyed add-on',
      () => import('../commands/addons-discard.ts'),
    ),
    'addons:services': entry(
      'list available add-on services',
      () => import('../commands/addons-services.ts'),
    ),
    'addons:plans': entry('list the plans of a service', () => import('../commands/addons-plans.ts')),
    'pg:info': entry('show a PostgreSQL add-on', () => import('../commands/pg-info.ts')),
    'pg:psql': entry('open `psql` on a PostgreSQL add-on', () => import('../commands/pg-psql.ts')),
    'pg:upgrade': entry(
      'upgrade the PostgreSQL server to a new major version',
      () => import('../commands/pg-upgrade.ts'),
    ),
    'pg:follow': entry('give the PostgreSQL server a follower', () => import('../commands/pg-follow.ts')),
    'pg:switch': entry('make the PostgreSQL follower the primary', () => import('../commands/pg-switch.ts')),
    'pg:credentials:rotate': entry(
      'rotate the credentials of a PostgreSQL add-on',
      () => import('../commands/pg-credentials-rotate.ts'),
    ),
    'pg:backups:download': entry(
      'dump a PostgreSQL add-on into a file',
      () => import('../commands/pg-backups-download.ts'),
    ),
    'pg:backups:restore': entry(
      'restore a PostgreSQL add-on from a dump',
      () => import('../commands/pg-backups-restore.ts'),
    ),
    'redis:info': entry('show a Redis add-on', () => import('../commands/redis-info.ts')),
    'redis:cli': entry('open `redis-cli` on a Redis add-on', () => import('../commands/redis-cli.ts')),
    'redis:follow': entry('give the Redis server a follower', () => import('../commands/redis-follow.ts')),
    'redis:switch': entry('make the Redis follower the primary', () => import('../commands/redis-switch.ts')),
    'redis:credentials:rotate': entry(
      'rotate the credentials of a Redis add-on',
      () => import('../commands/redis-credentials-rotate.ts'),
    ),
    providers: entry('list add-on providers', () => import('../commands/providers.ts')),
    'providers:add': entry('register an add-on provider', () => import('../commands/providers-add.ts')),
    'providers:run': entry(
      'run the server of a built-in provider',
      () => import('../commands/providers-run.ts'),
    ),
    'providers:set': entry(
      'change settings of a built-in provider',
      () => import('../commands/providers-set.ts'),
    ),
    'providers:unset': entry(
      'remove a setting of a built-in provider',
      () => import('../commands/providers-unset.ts'),
    ),
    'providers:remove': entry('remove an add-on provider', () => import('../commands/providers-remove.ts')),
  },
};
