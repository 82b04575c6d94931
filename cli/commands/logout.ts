import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { findPinned } from '../lib/api/choose-pin.ts';
import { parseBase, tlsBase } from '../lib/api/endpoint.ts';
import { readLogins, writeLogins } from '../lib/api/logins.ts';

export default defineCommand({
  args: {
    host: { is: 'optional', summary: 'API address of a peer (default: the last one you logged in to)' },
  },
  details: 'The token remains valid. To revoke it, use `kith tokens:revoke`.',
  async run(context) {
    const { screen, args, world, endpoint } = context;
    const saved = readLogins(world.env);
    const named =
      args.host ?? (endpoint.kind === 'http' ? (context.namedHost ?? endpoint.base) : saved.default);
    const asked = named === null ? null : parseBase(named);
    // A pinned login also covers the other peers of its cluster.
    const base =
      asked === null
        ? null
        : ([asked, tlsBase(asked)].find((each) => Object.hasOwn(saved.hosts, each)) ??
          findPinned(asked, saved)?.base ??
          asked);
    if (base === null || !Object.hasOwn(saved.hosts, base)) {
      throw new CliError(
        base === null ? 'You are not logged in anywhere' : `You are not logged in to ${base}`,
      );
    }
    const hosts = Object.fromEntries(Object.entries(saved.hosts).filter(([host]) => host !== base));
    writeLogins(world.env, {
      default: saved.default === base ? (Object.keys(hosts)[0] ?? null) : saved.default,
      hosts,
    });
    if (screen.isJson) return screen.json({ host: base });
    screen.line(`Logged out of ${saved.hosts[base]?.pin === undefined ? base : new URL(base).host}`);
  },
});
