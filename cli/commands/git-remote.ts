import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { gitBase, gitUrl, setUpGit } from '../lib/deploys/push/git-setup.ts';
import type { AppPath } from '../../src/api/client.ts';

export default defineCommand({
  flags: {
    app: APP_FLAGS.app,
    remote: { ...APP_FLAGS.remote, summary: 'name of the remote (default: kith)' },
  },
  details: 'No token is stored in the repository. Git gets it from `kith git:credentials` on each push.',
  examples: ['kith git:remote --app blog'],
  async run(context) {
    const { api, screen, flags } = context;
    const path: AppPath =
      flags.app === undefined ? await context.appPath() : `/apps/${encodeURIComponent(flags.app)}`;
    const app = await api.get(path);
    const base = await gitBase(context);
    if (!(await setUpGit(context, base, app.name))) {
      throw new CliError('This folder is not a git repository', { hint: 'Run `git init` first' });
    }
    if (screen.isJson) return screen.json(app);
    screen.line(`set git remote ${context.remote} to ${gitUrl(base, app.name)}`);
  },
});
