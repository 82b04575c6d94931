import type { ServiceNamesResource } from '../../src/api/routing/service-names.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { warnOfNamesakes } from '../lib/network/shared-networks.ts';

export default defineCommand({
  ofApp: true,
  args: {
    names: { is: 'rest', summary: 'hostnames; without any, the process type only connects to others' },
  },
  flags: {
    group: { short: 'g', value: 'GROUP', summary: "group to join (default: the app's group)" },
    type: { value: 'TYPE', summary: 'process type (default: the only one, or web)' },
    port: { kind: 'list', value: 'PORT', summary: 'TCP port that the image does not expose; repeatable' },
    open: {
      kind: 'boolean',
      summary: "open all the app's TCP and UDP ports to the group, and put names in its DNS",
    },
    closed: { kind: 'boolean', summary: 'undo --open' },
    network: {
      kind: 'list',
      value: 'NETWORK',
      summary: "network to share with apps of other groups, or none; repeatable; replaces the app's networks",
    },
  },
  details:
    "Replaces the names and ports of one process type. With --open, --closed or --network and no names, they stay. Only dynos of the group and of the app's networks can connect to them. Joining restarts the app's dynos on hosts with Docker, and needs permission to operate every app of the group, unless you own its first app.",
  examples: [
    'kith names:set db --group shop --port 5432 -a shop-db',
    'kith names:set --group shop -a shop',
    'kith names:set wiki --group wiki --open --network proxy -a wiki',
  ],
  async run(context) {
    const { api, screen, flags } = context;
    const { names } = context.args;
    const ports = flags.port.map(parsePort);
    if (ports.length > 0 && names.length === 0)
      throw new CliError('--port needs a name', {
        hint: `For example: kith names:set db --port ${ports[0]} -a APP`,
      });
    if (flags.open && flags.closed) throw new CliError('Use either --open or --closed');
    const open = flags.open || flags.closed ? flags.open : undefined;
    const networks = flags.network.length === 0 ? undefined : flags.network.filter((name) => name !== 'none');
    const path = `/kith${await context.appPath('/service-names')}` as const;
    const before = await api.get(path);
    const group = flags.group ?? before.group;
    if (group === null)
      throw new CliError(`${before.app.name} is not in a group`, {
        hint: `Choose one with --group. To create a group for this app, add --group ${before.app.name}`,
      });
    const formation = await api.get(await context.appPath('/formation'));
    const types = formation.map((each) => each.type);
    const type = flags.type ?? (types.length === 1 ? types[0] : undefined) ?? 'web';
    if (names.length > 0 && types.length > 0 && !types.includes(type)) {
      throw new CliError(`${before.app.name} has no process type "${type}"`, {
        hint: `Choose one with --type: ${types.join(', ')}`,
      });
    }
    const others = before.services.filter((service) => service.type !== type);
    const keepsNames = open !== undefined || networks !== undefined;
    const kept = keepsNames ? before.services : others;
    const services = names.length === 0 ? kept : [...others, { type, names, ports }];
    const after = await api.put(path, { group, services, open, networks });
    const joins = networks !== undefined && networks.length > 0;
    if (joins) await warnOfNamesakes(context, after);
    if (screen.isJson) return screen.json(after);
    screen.line(`${screen.app(after.app.name)} is in the group ${screen.paint.cyan(group)}`);
    for (const { name } of after.networks ?? [])
      screen.line(`It is in the network ${screen.paint.cyan(name)}`);
    for (const service of after.services) screen.line(describe(service, after.open === true));
  },
});

function describe(
  { type, names, open_ports: ports }: ServiceNamesResource['services'][number],
  isOpen: boolean,
): string {
  if (isOpen) return `${type} is reachable at every port of ${names.join(', ')}`;
  if (ports.length === 0) return `${type} has no ports yet. Add one with --port`;
  return `${type} is reachable at ${names.flatMap((name) => ports.map((port) => `${name}:${port}`)).join(', ')}`;
}

function parsePort(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new CliError(`Invalid port "${text}"`, { hint: 'Use a TCP port from 1 to 65535' });
}
