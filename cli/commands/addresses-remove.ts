import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { address: { is: 'required', summary: 'address that `kith addresses` lists' } },
  details:
    'The address stops answering at once. First change the DNS names and port forwards that point at it.',
  async run({ api, args, screen }) {
    const removed = await screen.progress(`Removing ${args.address}`, () =>
      api.delete(`/kith/addresses/${encodeURIComponent(args.address)}`),
    );
    if (screen.isJson) screen.json(removed);
    else if (removed.state === 'answering' && removed.holder !== null)
      screen.warn(`${removed.holder.name} may keep the address until its agent is back`);
  },
});
