import { defineCommand } from '../lib/line/command.ts';
import { PEER_AS_FLAG } from '../lib/line/specs.ts';

export default defineCommand({
  args: { peer: { is: 'optional', summary: 'peer name or id (default: the peer you are connected to)' } },
  flags: { peer: PEER_AS_FLAG },
  details:
    'Deletes slugs, layers and build output that are no longer needed by any release you can roll back to. Agents also do this automatically every ten minutes.',
  async run({ api, screen, args }) {
    await screen.finalStep(
      'Collecting garbage',
      () => api.post('/kith/collections', args.peer === undefined ? undefined : { peer: args.peer }),
      ({ removed_bytes, kept_bytes, kept_blobs }) =>
        `done, ${mebibytes(removed_bytes)} freed; ${kept_blobs} blobs kept (${mebibytes(kept_bytes)})`,
    );
  },
});

function mebibytes(bytes: number): string {
  return `${(bytes / 1024 ** 2).toFixed(1)} MiB`;
}
