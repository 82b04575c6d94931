import { entry, type CommandGroup } from './entry.ts';

export const healthChecks: CommandGroup = {
  title: 'Health checks',
  commands: {
    checks: entry('list health checks', () => import('../commands/checks.ts')),
    'checks:set': entry('set the health check of a process type', () => import('../commands/checks-set.ts')),
    'checks:reset': entry(
      'use the health checks of app.json or the image again',
      () => import('../commands/checks-reset.ts'),
    ),
  },
};
