import { STACK_NAMES } from '../../src/stacks.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { gitBase, gitUrl, setUpGit } from '../lib/deploys/push/git-setup.ts';
import { git, listRemotes } from '../lib/deploys/push/git.ts';
import { otherUrlLines, urlToOpen } from '../../src/lib/names/app-urls.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';

export default defineCommand({
  args: { name: { is: 'optional', sameAs: 'app', summary: 'app name (default: a generated name)' } },
  flags: {
    app: APP_FLAGS.app,
    remote: { ...APP_FLAGS.remote, summary: 'name of the git remote to add (default: kith)' },
    buildpack: { short: 'b', value: 'BUILDPACK', summary: 'buildpack to use instead of a detected one' },
    stack: { short: 's', value: 'STACK', summary: 'stack to build on (default: see `kith stack`)' },
    'no-remote': { kind: 'boolean', short: 'n', summary: 'do not add a git remote' },
  },
  details:
    'In a git repository, also adds a remote so that `git push kith main` deploys the app. An existing remote stays, so pass --remote for a second app.',
  examples: ['kith apps:create', 'kith apps:create blog', 'kith apps:create blog-staging --remote staging'],
  async run(context) {
    const { api, screen, args, flags, world, remote } = context;
    const name = args.name ?? flags.app;
    const app = await screen.progress(
      name === undefined ? 'Creating app' : `Creating ${screen.app(name)}`,
      () => api.post('/apps', { name, stack: flags.stack }),
      (made) => (name === undefined ? `done, ${screen.app(made.name)}` : 'done'),
    );
    if (flags.stack !== undefined && flags.stack !== app.build_stack.name) {
      screen.warn(
        `Using the stack ${app.build_stack.name} instead of "${flags.stack}". Available stacks: ${STACK_NAMES}`,
      );
    }
    if (flags.buildpack !== undefined) {
      const updates = [{ buildpack: flags.buildpack }];
      await screen.progress(`Setting buildpack to ${flags.buildpack}`, () =>
        api.put(`/apps/${app.id}/buildpack-installations`, { updates }),
      );
    }
    if (context.site !== null) return screen.isJson ? screen.json(app) : screen.line(urlToOpen(app));
    const base = await gitBase(context);
    const former = (await listRemotes(world)).find((each) => each.name === remote)?.url;
    const isTaken = former !== undefined && former !== gitUrl(base, app.name);
    const isSetUp = !flags['no-remote'] && !isTaken && (await setUpGit(context, base, app.name));
    if (isTaken && !flags['no-remote']) {
      // A URL that was added by hand can contain a token.
      const shown = former.replace(/(?<=^https?:\/\/)[^/]*@/, '');
      const flag = flags.remote === undefined ? '' : ` -r ${shellQuote(remote)}`;
      screen.warn(
        `The git remote ${remote} still leads to ${shown}\nTo point it at the new app, run \`kith git:remote -a ${app.name}${flag}\``,
      );
    }
    if (screen.isJson) return screen.json(app);
    screen.line(`${screen.paint.cyan(urlToOpen(app))} | ${screen.paint.green(gitUrl(base, app.name))}`);
    for (const line of otherUrlLines(app)) screen.note(line);
    if (!isSetUp) return;
    const source = (await git(world, 'symbolic-ref', 'HEAD')) === 'refs/heads/main' ? 'main' : 'HEAD:main';
    screen.note(`Git remote ${remote} added: deploy with \`git push ${remote} ${source}\``);
  },
});
