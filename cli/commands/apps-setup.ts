import { defineCommand } from '../lib/line/command.ts';
import { parsePairs } from '../lib/deploys/config-vars.ts';
import { askBeforePostdeploy } from '../lib/deploys/push/ask-before-postdeploy.ts';
import { git } from '../lib/deploys/push/git.ts';
import { SETUP_ARGS, SETUP_FLAGS, followSetup, sourcesAt } from '../lib/deploys/setups.ts';
import { uploadSource } from '../lib/deploys/push/upload-source.ts';

export default defineCommand({
  args: SETUP_ARGS,
  flags: {
    app: { short: 'a', value: 'APP', summary: 'app name (default: a generated name)' },
    ...SETUP_FLAGS,
  },
  details: 'Creates an app with everything its app.json specifies. If the setup fails, the app is removed.',
  examples: ['kith apps:setup guestbook/ -a guestbook -e ADMIN=ada@example.com'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const env = parsePairs(flags.env, 'Example: --env MODE=demo');
    await askBeforePostdeploy(context, args.dir ?? '.', env);
    const at = sourcesAt(world, args.dir);
    const version = flags.version ?? (await git(at, 'rev-parse', 'HEAD'));
    const url = await uploadSource(context, args.dir ?? '.');
    const { id } = await screen.progress('Starting the setup', () =>
      api.post('/app-setups', {
        source_blob: { url, version },
        app: flags.app === undefined ? {} : { name: flags.app },
        overrides: { env },
      }),
    );
    const setup = await followSetup(context, id);
    if (screen.isJson) return screen.json(setup);
    screen.line(`⬢ ${setup.app.name} ${screen.paint.cyan(setup.resolved_success_url ?? '')}`);
    screen.note(`To deploy changes with git, first run \`kith git:remote -a ${setup.app.name}\``);
  },
});
