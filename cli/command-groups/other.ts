import { entry, type CommandGroup } from './entry.ts';

export const other: CommandGroup = {
  title: 'Other',
  commands: {
    heroku: entry('run the official Heroku CLI against a peer', () => import('../commands/heroku.ts')),
    help: entry('list topics, or explain a topic or command', () => import('../commands/help.ts')),
    completion: entry('print a completion script for a shell', () => import('../commands/completion.ts')),
    version: entry('show the version, commit and format', () => import('../commands/version.ts')),
  },
};
