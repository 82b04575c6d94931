import { SERVER_TYPE, SERVER_VOLUME } from '../../src/lib/databases/servers.ts';
import { INTERNAL_HOST } from '../../src/lib/names/internal-host.ts';
import { NEWEST_STACK } from '../../src/stacks.ts';
import { findProvider, mustServerKind, ServerApp } from '../lib/data/databases/server-app.ts';
import { defineCommand } from '../lib/line/command.ts';
import { warnWithoutFollower } from '../lib/data/databases/warn-without-follower.ts';
import { awaitStacks, isStackAwaited } from '../lib/deploys/host-runtimes.ts';

export default defineCommand({
  args: { provider: { is: 'required', summary: 'kith-postgresql, kith-mysql or kith-redis' } },
  flags: {
    app: { short: 'a', value: 'APP', summary: 'name of the server app (default: the provider id)' },
    peer: {
      value: 'PEER',
      summary:
        'peer that stores the data (default: the peer you are connected to, or one that allows a follower)',
    },
    size: { short: 's', value: 'SIZE', summary: 'dyno size' },
    stack: {
      value: 'STACK',
      summary:
        'stack for a new server or a MySQL upgrade, which determines its version (default: see `kith stack`)',
    },
    rebuild: { kind: 'boolean', summary: "build the server again, which fetches MySQL's newest packages" },
    'no-follower': { kind: 'boolean', summary: 'do not give a new server a follower on a second host' },
  },
  details:
    'Runs the database server as an app with a volume and an internal port that all dynos can reach. A new server gets a follower once there is a second suitable host. MySQL gets a live copy instead. The provider then creates its add-ons as databases on that server. Run the command again to resume an interrupted setup, or to update the server after upgrading Kith.',
  examples: [
    'kith providers:run kith-postgresql --peer attic --size Standard-2X',
    'kith providers:run kith-redis',
  ],
  async run(context) {
    const { api, screen, args, flags } = context;
    const kind = mustServerKind(args.provider);
    const { app: name = kind.provider, peer, size, stack, rebuild } = flags;
    const wish = {
      app: name,
      peer,
      size,
      stack,
      ...(rebuild && { rebuild }),
      follower: !flags['no-follower'],
    };
    const app = new ServerApp(context, kind, wish);
    // The agent refuses a stack whose image it lacks.
    if (stack === NEWEST_STACK.name && (await isStackAwaited(api))) await awaitStacks(api, screen);
    await app.show('Creating', ['create', 'claim']);
    if (await isStackAwaited(api)) await awaitStacks(api, screen, 'first');
    await app.show(`Creating the volume ${SERVER_VOLUME.name} on`, ['volume'], (made) => `on ${made.peer}`);
    await app.show(`Mounting it at ${SERVER_TYPE}:${SERVER_VOLUME.path} on`, ['mount']);
    if (stack !== undefined) await app.show(`Setting the stack to ${stack} on`, ['stack']);
    await app.show('Deploying', ['deploy']);
    await app.show('Opening an internal port on', ['port'], ({ port }) => `at ${INTERNAL_HOST}:${port}`);
    await app.show('Starting', ['follower', 'scale']);
    await app.up();
    await screen.progress(`Setting server of ${screen.paintErr.cyan(kind.provider)}`, () =>
      app.take(['setting']),
    );
    await warnWithoutFollower(context, kind.provider);
    if (screen.isJson) return screen.json(await findProvider(api, kind));
    screen.line(`The server is ready. To create a database: kith addons:create ${kind.provider} -a APP`);
  },
});
