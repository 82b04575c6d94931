import type { PeerResource } from '../../src/api/hosts/peer.ts';
import type { StayingDyno } from '../../src/api/hosts/staying-dynos.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { PEER_AS_FLAG } from '../lib/line/specs.ts';
import { describeDrain, peerPath } from '../lib/hosts/peers.ts';
import { poll } from '../lib/api/poll.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';
import { describeDrained, isDrained, leftToMove } from '../../src/api/hosts/describe-drain.ts';
import type { Client } from '../lib/api/client.ts';
import { sayEvidence } from '../lib/hosts/say-evidence.ts';

export default defineCommand({
  args: { peer: { is: 'optional', summary: 'peer name or id (default: the peer you are connected to)' } },
  flags: {
    peer: PEER_AS_FLAG,
    off: { kind: 'boolean', summary: 'stop draining and accept dynos again' },
    timeout: { value: 'TIME', summary: 'stop waiting after this long (default: 10m)' },
  },
  details:
    'Each dyno starts on another peer before it stops on this one, so no request fails. Singletons stop first. A database server switches to its follower, and a volume to its current live copy, which restarts its dynos. Other dynos that mount a volume or are pinned stay. The peer remains drained until you use `--off`, even if the agent or host restarts.',
  examples: ['kith peers:drain attic', 'kith peers:drain attic --off'],
  async run({ api, screen, args, flags, world }) {
    const path = peerPath(args.peer ?? '~');
    const seconds = parseDuration(flags.timeout ?? '10m');
    if (seconds === null) throw new UsageError(`Invalid duration "${flags.timeout}"`, 'Examples: 90s or 10m');
    const drain = (): Promise<PeerResource> => api.patch(path, { draining: !flags.off });
    if (flags.off)
      return screen.finalStep('Ending the drain', drain, ({ name }) => `done, ${name} accepts dynos again`);
    const first = await drain();
    // The wait goes on, because a host may join or the dynos may end.
    if (leftToMove(first) > 0 && (await isOnlyHost(api))) {
      screen.warn(
        `${first.name} is the only host, so its dynos stay until another joins. Add one with \`kith invite\`, or press Ctrl-C and run \`kith peers:drain ${first.name} --off\``,
      );
    }
    const drained = await screen.progress(
      'Moving all dynos elsewhere',
      async (update) => {
        if (isDrained(first)) return first;
        return poll(() => api.get(path), {
          onLook: (peer) => update(`${leftToMove(peer)} left`),
          until: (peer) => isDrained(peer),
          everyMs: world.pollMs,
          withinMs: seconds * 1_000,
          lateMessage: `${first.name} still runs dynos after ${flags.timeout ?? '10m'}. Draining continues in the background`,
          hint: 'Run `kith peers` to check that other peers have capacity',
        });
      },
      (peer) => `done, ${describeDrained(peer)}`,
    );
    await sayEvidence({ api, screen }, `/kith/peers/${first.id}/evidence?step=drain`);
    if (screen.isJson) return screen.json(drained);
    for (const { app, dyno } of drained.pinned ?? []) {
      screen.note(`${dyno} of ${app} stays: it is pinned to ${drained.name}. See kith help ps:unpin`);
    }
    for (const dyno of drained.staying) screen.note(whyStaying(drained, dyno));
    const lasting = describeDrain(drained);
    if (lasting !== null) screen.note(lasting);
  },
});

function whyStaying(
  { name, volumes }: PeerResource,
  { app, dyno, volume, owner = app, follower }: StayingDyno,
): string {
  if (follower)
    return `${dyno} of ${app} is a follower, so you can switch ${name} off. It moves after a minute if another host suits`;
  const held = volumes.find((each) => each.app === owner && each.name === volume);
  const holder = held?.live_copy ?? held?.follower;
  return holder === undefined
    ? `${dyno} of ${app} stays: its volume ${volume} is on ${name}. To move it: kith volumes:move ${volume} PEER -a ${owner}`
    : `${dyno} of ${app} has not moved yet: the copy of its volume ${volume} on ${holder} cannot take over now. It moves by itself once that copy can. If this lasts, see kith volumes:info ${volume} -a ${owner}`;
}

async function isOnlyHost(api: Client): Promise<boolean> {
  // The drain has begun, so a failure here must not fail the command.
  const peers = await api.get('/kith/peers').catch(() => []);
  return peers.length === 1;
}
