import { DUMP_MS } from '../lib/data/databases/databases.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: { id: { is: 'required', summary: 'id from `kith kept`' } },
  flags: { confirm: confirmFlag('ID', 'the id again, to confirm') },
  async run({ api, screen, args, flags, world }) {
    const path = `/kith/kept-copies/${encodeURIComponent(args.id)}` as const;
    const copy = await api.get(path);
    await confirm(
      world,
      copy.id,
      flags.confirm,
      `This deletes ${copy.path} on ${copy.peer.name}, which may have writes that exist nowhere else`,
    );
    await screen.progress(`Deleting ${copy.id}`, () => api.delete(path, undefined, { timeoutMs: DUMP_MS }));
    if (screen.isJson) screen.json(copy);
  },
});
