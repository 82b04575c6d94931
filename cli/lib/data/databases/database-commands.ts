import { ENGINES, type ServerKind } from '../../../../src/lib/databases/engines.ts';
import { databaseIn } from '../../../../src/data/databases/redis/database-zero.ts';
import { ApiError } from '../../line/cli-error.ts';
import { defineCommand, type Command } from '../../line/command.ts';
import { addressOf, findDatabase } from './databases.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { serversOf } from './followers/read-status.ts';
import { showStatus, statusFacts } from './followers/show-status.ts';
import { rollbackFact } from './history.ts';
import { redisFacts } from './redis-facts.ts';
import { postgresFacts, readActivity, showStatements } from './postgres-facts.ts';

const ARGS = { addon: { is: 'optional', summary: 'add-on name or attachment name' } } as const;

/** Defines `pg:info` and its twins, which show an add-on and its address without the password. */
export function infoCommand(kind: ServerKind): Command {
  return defineCommand({
    ofApp: true,
    args: ARGS,
    details: `For a server that Kith runs, also shows its hosts and whether it can fail over. With \`-a ${kind.provider}\`, shows only the server.`,
    async run(context) {
      const { api, screen, args } = context;
      const app = await context.app();
      const own = (args.addon === undefined ? await serversOf(api, app) : []).find(
        (server) => server.app.name === app && ENGINES[server.engine].provider === kind.provider,
      );
      if (own !== undefined) return showStatus(screen, own);
      const addon = await findDatabase(context, kind, args.addon);
      const server = await orAbsent(api.get(`/kith/addons/${addon.id}/server`));
      const activity =
        kind === ENGINES.postgresql ? await readActivity(api, addon, server?.accepts_writes === false) : null;
      if (screen.isJson) return screen.json({ ...addon, server, ...activity });
      const url = await addressOf(api, addon, kind).catch((error: unknown) => {
        // The address is in a config var. The rest is for everyone who may view the app.
        if (error instanceof ApiError && error.status === 403) return null;
        throw error;
      });
      const redis =
        server?.engine === 'redis' ? await api.get(`/kith/addons/${addon.id}/redis`).catch(() => null) : null;
      screen.heading(addon.name);
      screen.facts({
        Plan: addon.plan.name,
        State: addon.state,
        ...(server && statusFacts(server)),
        ...(redis && redisFacts(redis)),
        App: addon.app.name,
        ...(url && {
          Server: url.host,
          Database: decodeURIComponent(databaseIn(url)),
          User: decodeURIComponent(url.username),
        }),
        'Config vars': addon.config_vars.join(', '),
        ...(await rollbackFact(api, addon)),
        Created: addon.created_at,
        ...(addon.provision_message && { Message: addon.provision_message }),
        ...(activity && postgresFacts(activity)),
      });
      if (activity !== null) showStatements(screen, addon, activity);
    },
  });
}

/** Defines `pg:credentials:rotate` and its twins. */
export function rotateCommand(kind: ServerKind): Command {
  return defineCommand({
    ofApp: true,
    args: ARGS,
    details:
      'Each attached app gets a release with the new credentials. The old ones keep working until no dyno uses them, for at most 30 minutes.',
    async run(context) {
      const { api, screen, args } = context;
      const addon = await findDatabase(context, kind, args.addon);
      await screen.finalStep(`Rotating the credentials of ${screen.paintErr.cyan(addon.name)}`, () =>
        api.post(`/kith/addons/${addon.id}/actions/rotate`),
      );
    },
  });
}
