import { afterRestarts, printRuntimes } from '../lib/deploys/host-runtimes.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: {
    stack: { is: 'optional', summary: 'stack to build even if the cluster has it' },
  },
  flags: {
    base: {
      value: 'REPOSITORY',
      summary: "where Debian's base image comes from (default: debian, or the last one given)",
    },
    confirm: confirmFlag('STACK', "the stack's name, to confirm that deployed apps move"),
  },
  details:
    'One host of each architecture builds the stack in Docker, in the background. It needs internet access and 4 GB of disk. Hosts with Docker then move their dynos into containers, one host at a time.',
  examples: ['kith stack:build', 'kith stack:build debian-13'],
  async run({ api, screen, args, flags, world }) {
    const { moves_to: stack } = await api.get('/kith/stacks');
    if (stack !== null) {
      await confirm(
        world,
        stack,
        flags.confirm,
        `Dynos will restart in containers on ${stack}, which is Debian 12 with PostgreSQL 15 and Redis 7.0. If the hosts run another system, push your apps again afterwards. A database server of another version will not start, so download its backups first`,
      );
    }
    const ordered = await api.post('/kith/stacks/order', {
      stack: args.stack,
      base: flags.base,
    });
    const found = await afterRestarts(api, screen, ordered);
    if (screen.isJson) return screen.json(found);
    printRuntimes(screen, found.hosts);
  },
});
