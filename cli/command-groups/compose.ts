import { entry, type CommandGroup } from './entry.ts';

export const compose: CommandGroup = {
  title: 'Compose and the catalogue',
  commands: {
    'compose:up': entry(
      'run the services of a Compose file as apps',
      () => import('../commands/compose-up.ts'),
    ),
    'compose:ps': entry("list a project's services", () => import('../commands/compose-ps.ts')),
    'compose:down': entry(
      "stop or destroy a project's services",
      () => import('../commands/compose-down.ts'),
    ),
    catalogue: entry('list programs that Kith can install', () => import('../commands/catalogue.ts')),
    'catalogue:info': entry('show what a program needs', () => import('../commands/catalogue-info.ts')),
    'catalogue:install': entry(
      'install a program, with backups',
      () => import('../commands/catalogue-install.ts'),
    ),
    'catalogue:update': entry(
      'back up and update a program',
      () => import('../commands/catalogue-update.ts'),
    ),
  },
};
