import { entry, type CommandGroup } from './entry.ts';

export const dynos: CommandGroup = {
  title: 'Dynos',
  commands: {
    ps: entry('list dynos', () => import('../commands/ps.ts')),
    'ps:scale': entry('show or change how many dynos run', () => import('../commands/ps-scale.ts')),
    'ps:type': entry('show or change the size of dynos', () => import('../commands/ps-type.ts')),
    'ps:restart': entry('restart dynos', () => import('../commands/ps-restart.ts')),
    'ps:stop': entry('stop a dyno', () => import('../commands/ps-stop.ts')),
    'ps:pin': entry(
      'keep a process type on one host, with its devices',
      () => import('../commands/ps-pin.ts'),
    ),
    'ps:unpin': entry('let a process type run on any host again', () => import('../commands/ps-unpin.ts')),
    'ps:singleton': entry(
      'run a process type at most once at any instant',
      () => import('../commands/ps-singleton.ts'),
    ),
    'ps:autosleep': entry(
      'show or set when an app without requests sleeps',
      () => import('../commands/ps-autosleep.ts'),
    ),
    'ps:wait': entry('wait until all dynos run the newest release', () => import('../commands/ps-wait.ts')),
    'ps:canary': entry('try a release on a share of the requests', () => import('../commands/ps-canary.ts')),
    'ps:exec': entry('run a command inside a running dyno', () => import('../commands/ps-exec.ts')),
    'ps:copy': entry('copy a file or folder out of a running dyno', () => import('../commands/ps-copy.ts')),
    run: entry('run a command in a one-off dyno', () => import('../commands/run.ts')),
    'run:detached': entry(
      'run a one-off dyno in the background',
      () => import('../commands/run-detached.ts'),
    ),
    logs: entry("show an app's log", () => import('../commands/logs.ts')),
    'ps:settings': entry(
      'list the settings for running an image',
      () => import('../commands/ps-settings.ts'),
    ),
    'ps:set': entry('set the port, user and more for an image', () => import('../commands/ps-set.ts')),
    'ps:unset': entry('remove container settings or files', () => import('../commands/ps-unset.ts')),
    'ps:file': entry('mount a small file in containers', () => import('../commands/ps-file.ts')),
  },
};
