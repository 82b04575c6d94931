import { entry, type CommandGroup } from './entry.ts';

export const deploy: CommandGroup = {
  title: 'Deploy',
  commands: {
    'git:remote': entry('add the git remote that deploys an app', () => import('../commands/git-remote.ts')),
    'git:clone': entry("copy an app's source to this computer", () => import('../commands/git-clone.ts')),
    repo: entry('show the repository an app is deployed from', () => import('../commands/repo.ts')),
    'repo:connect': entry(
      'deploy each new commit of a repository',
      () => import('../commands/repo-connect.ts'),
    ),
    'repo:deploy': entry(
      'deploy the latest commit of the repository now',
      () => import('../commands/repo-deploy.ts'),
    ),
    'repo:disconnect': entry(
      'stop deploying from the repository',
      () => import('../commands/repo-disconnect.ts'),
    ),
    'repo:set': entry('choose whether [skip ci] skips a deploy', () => import('../commands/repo-set.ts')),
    builds: entry('list builds', () => import('../commands/builds.ts')),
    'builds:create': entry(
      'build and release a folder or an archive',
      () => import('../commands/builds-create.ts'),
    ),
    'builds:set': entry("set an app's folder in a monorepo", () => import('../commands/builds-set.ts')),
    'builds:unset': entry('reset settings for a monorepo', () => import('../commands/builds-unset.ts')),
    'builds:output': entry('show the output of a build', () => import('../commands/builds-output.ts')),
    'builds:cancel': entry('cancel a build', () => import('../commands/builds-cancel.ts')),
    'builds:purge-cache': entry('clear the build cache', () => import('../commands/builds-purge-cache.ts')),
    buildpacks: entry('list the buildpacks of an app', () => import('../commands/buildpacks.ts')),
    'buildpacks:set': entry(
      'replace all buildpacks with a single one',
      () => import('../commands/buildpacks-set.ts'),
    ),
    'buildpacks:add': entry('add a buildpack', () => import('../commands/buildpacks-add.ts')),
    'buildpacks:remove': entry('remove a buildpack', () => import('../commands/buildpacks-remove.ts')),
    'buildpacks:clear': entry(
      'remove all buildpacks and use auto-detection',
      () => import('../commands/buildpacks-clear.ts'),
    ),
  },
};
