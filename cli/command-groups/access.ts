import { entry, type CommandGroup } from './entry.ts';

export const access: CommandGroup = {
  title: 'Access',
  commands: {
    login: entry('log in to a peer with a token', () => import('../commands/login.ts')),
    logout: entry('remove a saved login', () => import('../commands/logout.ts')),
    'auth:whoami': entry('show the current user', () => import('../commands/auth-whoami.ts')),
    'auth:token': entry('print the current token', () => import('../commands/auth-token.ts')),
    access: entry('list who has access to an app', () => import('../commands/access.ts')),
    'access:add': entry('give a user access to an app', () => import('../commands/access-add.ts')),
    'access:update': entry(
      "change a user's permissions on an app",
      () => import('../commands/access-update.ts'),
    ),
    'access:remove': entry("remove a user's access to an app", () => import('../commands/access-remove.ts')),
    members: entry('list users and their roles', () => import('../commands/members.ts')),
    'members:add': entry('add a user to the cluster', () => import('../commands/members-add.ts')),
    'members:set': entry("change a user's role", () => import('../commands/members-set.ts')),
    'members:remove': entry('remove a user from the cluster', () => import('../commands/members-remove.ts')),
    tokens: entry('list tokens', () => import('../commands/tokens.ts')),
    'tokens:create': entry(
      'create a token for a user or yourself',
      () => import('../commands/tokens-create.ts'),
    ),
    'tokens:info': entry('show one of your tokens', () => import('../commands/tokens-info.ts')),
    'tokens:update': entry(
      'change the description of one of your tokens',
      () => import('../commands/tokens-update.ts'),
    ),
    'tokens:rotate': entry(
      'replace one of your tokens with a new one',
      () => import('../commands/tokens-rotate.ts'),
    ),
    'tokens:revoke': entry('revoke a token', () => import('../commands/tokens-revoke.ts')),
    'git:credentials': entry(
      'supply a token to git (called by git)',
      () => import('../commands/git-credentials.ts'),
    ),
    'git:transport': entry(
      'connect git to a reachable peer (called by git)',
      () => import('../commands/git-transport.ts'),
    ),
  },
};
