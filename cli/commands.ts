import { GROUPS, HIDDEN } from './command-groups.ts';
import { importCommand } from './import-command.ts';
import type { CommandList } from './lib/line/command-list.ts';
import type { Command } from './lib/line/command.ts';

export type CommandEntry = {
  readonly name: string;
  readonly summary: string;
  /** The flags that an alias stands for. */
  readonly implied: readonly string[];
  readonly load: () => Promise<Command>;
};

/** Other names, which the manual lists and help omits. */
export const ALIASES: Readonly<Record<string, string>> = {
  // Familiar from Heroku's CLI.
  'addons:add': 'addons:create',
  'addons:downgrade': 'addons:upgrade',
  'addons:remove': 'addons:destroy',
  'apps:delete': 'apps:destroy',
  'apps:list': 'apps',
  'apps:stacks': 'stack',
  'apps:stacks:set': 'stack:set',
  'authorizations:destroy': 'tokens:revoke --mine',
  'auth:login': 'login',
  'auth:logout': 'logout',
  commands: 'help --all',
  'config:add': 'config:set',
  'config:remove': 'config:unset',
  create: 'apps:create',
  destroy: 'apps:destroy',
  info: 'apps:info',
  list: 'apps',
  open: 'apps:open',
  'ps:kill': 'ps:stop',
  'releases:rollback': 'rollback',
  psql: 'pg:psql',
  rename: 'apps:rename',
  resize: 'ps:type',
  restart: 'ps:restart',
  scale: 'ps:scale',
  'dyno:kill': 'ps:stop',
  'dyno:restart': 'ps:restart',
  'dyno:scale': 'ps:scale',
  'dyno:stop': 'ps:stop',
  'dyno:type': 'ps:type',
  'dyno:resize': 'ps:type',
  labs: 'features',
  'labs:enable': 'features:enable',
  'labs:disable': 'features:disable',
  'ps:resize': 'ps:type',
  reviewapps: 'review-apps',
  'reviewapps:create': 'review-apps:create',
  'reviewapps:disable': 'review-apps:disable',
  'reviewapps:enable': 'review-apps:enable',
  status: 'doctor',
  whoami: 'auth:whoami',
  // The regular form, for commands that have a more telling verb.
  'checks:unset': 'checks:reset',
  'names:unset': 'names:leave',
  'networks:add': 'networks:allow',
  'networks:remove': 'networks:refuse',
};

/** They work, because the manual of 0.24.0 shows them. No text names them, so that a later release may drop them. */
export const EARLIER_NAMES: Readonly<Record<string, string>> = {
  acme: 'certs:issuer',
  'acme:dns:remove': 'certs:dns:unset',
  'acme:dns:set': 'certs:dns:set',
  'acme:set': 'certs:issuer:set',
  authorizations: 'tokens --mine',
  'authorizations:create': 'tokens:create --mine',
  'authorizations:info': 'tokens:info',
  'authorizations:revoke': 'tokens:revoke --mine',
  'authorizations:rotate': 'tokens:rotate',
  'authorizations:update': 'tokens:update',
  backup: 'cluster:backup',
  'catalogue:update': 'catalogue:set',
  'checks:off': 'checks:set --off',
  containers: 'ps:settings',
  'containers:file': 'ps:file',
  'containers:set': 'ps:set',
  'containers:unset': 'ps:unset',
  https: 'certs:cluster',
  'https:disable': 'certs:cluster:remove',
  'https:enable': 'certs:cluster:add',
  'https:hsts': 'routing:hsts',
  'https:redirect': 'routing:https',
  'https:rotate': 'certs:cluster:rotate',
  restore: 'cluster:restore',
  services: 'catalogue',
  'services:info': 'catalogue:info',
  'services:install': 'catalogue:install',
  'services:update': 'catalogue:set',
};

const OTHER_NAMES = { ...ALIASES, ...EARLIER_NAMES };
const SECTIONS = Object.values(GROUPS).flat();

/** Looks up a command by name or alias. */
export function findCommand(name: string): CommandEntry | null {
  const [meant = name, ...implied] = Object.hasOwn(OTHER_NAMES, name)
    ? (OTHER_NAMES[name]?.split(' ') ?? [])
    : [];
  for (const { commands } of [...SECTIONS, { commands: HIDDEN }]) {
    const summary = Object.hasOwn(commands, meant) ? commands[meant] : undefined;
    if (summary !== undefined) return { name: meant, summary, implied, load: () => loadCommand(meant) };
  }
  return null;
}

/** Imports the command on demand. Loading only one command keeps startup fast. */
export async function loadCommand(name: string): Promise<Command> {
  return (await importCommand(name.replaceAll(':', '-'))).default;
}

function summaryOf(name: string): string {
  return findCommand(name)?.summary ?? '';
}

/** All command names, excluding aliases. */
export function commandNames(): readonly string[] {
  return [...namesInHelp(), ...Object.keys(HIDDEN)];
}

export function namesInHelp(): readonly string[] {
  return SECTIONS.flatMap(({ commands }) => Object.keys(commands));
}

export const COMMAND_LIST: CommandList = { groups: GROUPS, names: namesInHelp, summaryOf, helpOf };

async function helpOf(name: string): Promise<string | null> {
  const entry = findCommand(name);
  if (entry === null) return null;
  const { commandHelp } = await import('./lib/line/help.ts');
  return commandHelp(entry.name, await entry.load(), COMMAND_LIST);
}
