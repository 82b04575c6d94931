import type { ProviderResource } from '../../src/api/provider.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { mustServer } from '../lib/databases/managed-servers.ts';
import { ServerApp } from '../lib/databases/server-app.ts';

export default defineCommand({
  args: { provider: { is: 'required', summary: 'kith-postgresql or kith-redis' } },
  flags: {
    app: {
      kind: 'string',
      short: 'a',
      value: 'APP',
      summary: 'name of the server app (default: the provider id)',
    },
    peer: {
      kind: 'string',
      value: 'PEER',
      summary: 'peer that stores the data (default: the peer you are connected to)',
    },
    size: { kind: 'string', short: 's', value: 'SIZE', summary: 'dyno size' },
    stack: {
      kind: 'string',
      value: 'STACK',
      summary: 'stack for a new server, which determines its version (default: heroku-24)',
    },
  },
  details:
    'Runs the database server as an app with a volume, one dyno and an internal port that all dynos can reach. The provider then creates its add-ons as databases on that server. Run the command again to resume an interrupted setup, or to update the server after upgrading Kith.',
  examples: [
    'kith providers:run kith-postgresql --peer attic --size Standard-2X',
    'kith providers:run kith-redis',
  ],
  async run(context) {
    const { api, screen, args, flags } = context;
    const server = mustServer(args.provider);
    const app = new ServerApp(context, server, flags.app ?? server.provider);
    const path = `/kith/providers/${encodeURIComponent(server.provider)}`;
    const providers = await api.get<readonly ProviderResource[]>('/kith/providers');
    const before = providers.find(({ id }) => id === server.provider);
    mustBeFree(before, app.name);
    await app.create(before?.app?.name === app.name);
    await app.volume(flags.peer);
    if (flags.stack !== undefined) await app.stack(flags.stack);
    await app.deploy();
    const port = await app.open();
    await app.scale(flags.size);
    await app.up();
    const address = await app.address(port);
    const provider = await screen.progress(`Setting server of ${screen.paintErr.cyan(server.provider)}`, () =>
      api.patch<ProviderResource>(path, { settings: { server: address } }),
    );
    if (screen.isJson) return screen.json(provider);
    screen.line(`The server is ready. To create a database: kith addons:create ${server.provider} -a APP`);
  },
});

/** Refuses to replace another server, because the provider would then look for its existing add-ons on the new one. */
function mustBeFree(provider: ProviderResource | undefined, app: string): void {
  const isSet = provider?.settings.some(({ name, set }) => name === 'server' && set) === true;
  if (provider === undefined || !isSet || provider.app?.name === app) return;
  const other = provider.app === null ? 'another server' : `the server in the app "${provider.app.name}"`;
  throw new CliError(`${provider.id} already uses ${other}`, {
    hint: `Its existing add-ons are on that server. To switch to a new one, first run: kith providers:set ${provider.id} server --unset`,
  });
}
