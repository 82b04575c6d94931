import { ENGINES } from '../../../../../src/lib/databases/engines.ts';
import type { ServerStatus } from '../../../../../src/api/servers/status-types.ts';
import type { Engine } from '../../../../../src/ledger/volumes/roles-types.ts';
import { parseDuration } from '../../../../../src/lib/text/duration.ts';
import { poll } from '../../../api/poll.ts';
import { CliError, UsageError } from '../../../line/cli-error.ts';
import { defineCommand, type Command } from '../../../line/command.ts';
import { peerPath } from '../../../hosts/peers.ts';
import { APP_SERVER_FLAGS } from '../server-flags.ts';
import { mustStatus, providerPath } from './read-status.ts';
import { describeFollower } from '../../../../../src/api/servers/describe-server.ts';
import { showStatus } from './show-status.ts';

/** The agent may first build and deploy the server's scripts. */
const UPDATE_MS = 15 * 60_000;

/** Defines `pg:follow` and `redis:follow`. */
export function followCommand(engine: Engine): Command {
  const { topic } = ENGINES[engine];
  return defineCommand({
    flags: {
      peer: { value: 'NAME', summary: 'host for the follower (default: Kith chooses)' },
      off: { kind: 'boolean', summary: 'remove the follower' },
      timeout: { value: 'TIME', summary: 'stop waiting after this long (default: 1h)' },
      ...APP_SERVER_FLAGS,
    },
    details:
      'Copies the running server to a second host, and waits until that copy is in sync. A server that an older version of Kith started restarts once, and so may one whose follower you remove. Requires an admin.',
    examples: [`kith ${topic}:follow`, `kith ${topic}:follow --peer attic`, `kith ${topic}:follow --off`],
    async run({ api, screen, flags, world }) {
      const { off, timeout = '1h' } = flags;
      if (off && flags.peer !== undefined) throw new UsageError('Use either --peer or --off');
      const seconds = parseDuration(timeout);
      if (seconds === null) throw new UsageError(`Invalid duration "${timeout}"`, 'Examples: 90s or 10m');
      const server = await mustStatus(api, engine, flags.app);
      const { app, needs_update: needsUpdate } = server;
      const peer = flags.peer === undefined ? null : (await api.get(peerPath(flags.peer))).id;
      if (flags.app !== undefined && !server.extra)
        screen.note(`This applies to every database on ${app.name}`);
      if (needsUpdate && !off)
        screen.note(`${app.name} has older scripts, so adding a follower restarts it once`);
      const label = `${off ? 'Removing the follower of' : 'Building a follower for'} ${screen.app(app.name)}`;
      const done = await screen.progress(label, async (update) => {
        await api.put(providerPath(server, 'follower'), { enabled: !off, peer }, { timeoutMs: UPDATE_MS });
        return poll(() => api.get(providerPath(server, 'status')), {
          onLook: ({ follower }) => {
            if (follower !== null) update(describeFollower(follower));
          },
          until: (status) => (off ? status.follower === null : isFollowed(status, peer)),
          everyMs: world.pollMs,
          withinMs: seconds * 1_000,
          lateMessage: `The follower is not ${off ? 'removed' : 'in sync'} after ${timeout}. Kith continues in the background`,
          hint: `See \`kith ${topic}:info -a ${app.name}\``,
        });
      });
      showStatus(screen, done);
    },
  });
}

/** @throws CliError if waiting cannot help */
function isFollowed(
  { app, primary, follower, survives, obstacle }: ServerStatus,
  peer: string | null,
): boolean {
  if (obstacle !== null) {
    throw new CliError(`Cannot build a follower for "${app.name}" now, because ${obstacle}`, {
      hint: 'Kith builds it as soon as that changes',
    });
  }
  return survives !== 'no' && (peer === null || peer === follower?.peer.id || peer === primary.peer.id);
}
