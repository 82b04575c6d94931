import { ENGINES } from '../../src/lib/databases/engines.ts';
import { findDatabase } from '../lib/data/databases/databases.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: {
    pid: { is: 'required', summary: 'process id, from `kith pg:ps`' },
    addon: { is: 'optional', summary: 'add-on name or attachment name' },
  },
  flags: {
    force: { kind: 'boolean', short: 'f', summary: 'close the connection, and roll back its transaction' },
  },
  details:
    'A connection that is idle in a transaction has no statement to cancel. To free its locks, use `--force`.',
  examples: ['kith pg:kill 4711 --force -a blog'],
  async run(context) {
    const { api, screen, args, flags } = context;
    if (!/^\d{1,9}$/.test(args.pid)) throw new UsageError(`Expected a process id, got "${args.pid}"`);
    const pid = Number(args.pid);
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    await screen.finalStep(
      `${flags.force ? 'Closing' : 'Cancelling the statement of'} connection ${pid}`,
      () => api.post(`/kith/addons/${addon.id}/actions/kill`, { pid, force: flags.force }),
    );
  },
});
