import { NEWEST_STACK } from '../../src/stacks.ts';
import { findProvider, mustServerKind, ServerApp } from '../lib/data/databases/server-app.ts';
import { PostgresUpgrade } from '../lib/data/databases/postgres-upgrade.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  flags: {
    confirm: { short: 'c', value: 'APP', summary: 'name of the server app, to skip the prompt' },
  },
  details:
    `Moves the server that Kith runs to the stack ${NEWEST_STACK.name}. All its databases are unavailable while the data is copied. ` +
    'Add-ons keep their URLs, and the old data stays in the volume. Run the command again to finish an interrupted upgrade.',
  examples: ['kith pg:upgrade', 'kith pg:upgrade --confirm kith-postgresql'],
  async run(context) {
    const { api, screen, flags, world } = context;
    const kind = mustServerKind('kith-postgresql');
    const provider = await findProvider(api, kind);
    const app = provider?.app?.name;
    if (app === undefined) {
      throw new CliError('Kith does not run a PostgreSQL server in this cluster', {
        hint: `To start one: kith providers:run ${kind.provider} --stack ${NEWEST_STACK.name}`,
      });
    }
    const server = new ServerApp(context, kind, { app });
    const upgrade = new PostgresUpgrade(context, server, NEWEST_STACK);
    let major = await upgrade.upgradedMajor();
    if (major === null) {
      await upgrade.mustBePossible();
      await confirm(
        world,
        app,
        flags.confirm,
        `All databases on ${app} will be unavailable during the upgrade`,
      );
      major = await upgrade.run();
      screen.note(
        `The old data remains in the volume. To list it: kith ps:exec -a ${app} -d server.1 ls data`,
      );
    }
    if (screen.isJson) return screen.json({ app, stack: NEWEST_STACK.name, version: major });
    screen.line(`${app} runs PostgreSQL ${major} on ${NEWEST_STACK.name}`);
  },
});
