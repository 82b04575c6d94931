import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { name: { is: 'required', summary: 'folder that `kith folders` lists' } },
  flags: { peer: { value: 'PEER', summary: 'only on this host, whose dynos then move' } },
  details: 'The files stay where they are. Its backups expire with those of the cluster.',
  async run({ api, args, flags, screen }) {
    const host = flags.peer === undefined ? '' : (`/peers/${encodeURIComponent(flags.peer)}` as const);
    await screen.finalStep(`Removing ${args.name}`, () =>
      api.delete(`/kith/folders/${encodeURIComponent(args.name)}${host}`),
    );
  },
});
