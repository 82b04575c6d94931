import type { VolumeResource } from '../../src/api/data/volume.ts';
import { defineCommand } from '../lib/line/command.ts';
import { PEER_AS_FLAG } from '../lib/line/specs.ts';
import { COPY_MS, volumesPath, whileTold } from '../lib/data/volumes.ts';

export default defineCommand({
  ofApp: true,
  args: {
    name: { is: 'required', summary: 'name or id' },
    peer: { is: 'required', summary: 'destination peer' },
  },
  flags: { peer: PEER_AS_FLAG },
  details:
    'Copies the files while the app runs. Then stops the dynos that mount the volume, sends the last changes, and starts the dynos on the destination. Volumes that are mounted together move together, if they belong to one app or all have live copies. A database server switches to a follower there. One that cannot is stopped for the whole copy. If either host fails during the move, the volume ends up on exactly one of the two. The destination becomes the home to which the volume returns after a failover or a drain, even if the volume is already there.',
  async run(context) {
    const { api, screen, args } = context;
    const app = await context.app();
    const path = volumesPath(app, args.name);
    // These lists only feed a note, so their failure must not fail the move.
    const list = (): Promise<readonly VolumeResource[]> => api.get(volumesPath(app)).catch(() => []);
    const before = await list();
    const moved = await screen.progress(
      `Moving ${screen.paintErr.cyan(args.name)} of ${screen.app(app)} to ${args.peer}`,
      (update) =>
        whileTold(api, path, update, () =>
          api.post(`${path}/move`, { peer: args.peer }, { timeoutMs: COPY_MS }),
        ),
    );
    for (const { id, name, peer } of await list()) {
      const wasElsewhere = before.some((old) => old.id === id && old.peer.id !== peer.id);
      if (wasElsewhere && id !== moved.id && peer.id === moved.peer.id)
        screen.note(`The volume ${name} moved to ${peer.name} too`);
    }
    for (const warning of moved.warnings ?? []) screen.warn(warning);
    if (screen.isJson) screen.json(moved);
  },
});
