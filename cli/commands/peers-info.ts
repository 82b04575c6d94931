import { defineCommand } from '../lib/line/command.ts';
import { PEER_AS_FLAG } from '../lib/line/specs.ts';
import { describeDrain, formatDisk, formatMemory, paintState, peerPath } from '../lib/hosts/peers.ts';
import { formatMoment } from '../lib/print/time.ts';

export default defineCommand({
  args: { peer: { is: 'optional', summary: 'peer name or id (default: the peer you are connected to)' } },
  flags: { peer: PEER_AS_FLAG },
  async run({ api, screen, args, world }) {
    const peer = await api.get(peerPath(args.peer ?? '~'));
    if (screen.isJson) return screen.json(peer);
    screen.heading(peer.name);
    screen.line();
    const labels = Object.entries(peer.labels).map(([key, value]) => `${key}=${value}`);
    screen.facts({
      Id: peer.id,
      State: paintState(peer, screen.paint),
      Drain: describeDrain(peer) ?? undefined,
      Version: peer.version ?? undefined,
      Architecture: peer.arch ?? undefined,
      Runtime: peer.runtime ?? undefined,
      'Runs nothing': peer.runtime_down ?? undefined,
      Isolation: peer.isolation ?? undefined,
      API: peer.addresses.api ?? undefined,
      HTTP: peer.addresses.http ?? undefined,
      Mesh: peer.addresses.mesh.join(', ') || undefined,
      'Linked through others':
        peer.relayed?.map(({ peer: other, through }) => `${other.name} through ${through.name}`).join(', ') ||
        undefined,
      Dynos: peer.running?.map(({ app, dyno }) => `${dyno} of ${app}`).join(', ') || String(peer.dynos),
      Load:
        peer.load === null
          ? undefined
          : `${peer.load.toFixed(1)}${peer.cpus === null ? '' : ` on ${peer.cpus} CPUs`}`,
      Memory: formatMemory(peer) || undefined,
      Disk: formatDisk(peer, screen.paint) || undefined,
      Volumes: peer.volumes.map(({ app, name }) => `${name} of ${app}`).join(', ') || undefined,
      Labels: labels.join(', ') || undefined,
      [peer.state === 'removed' ? 'Removed' : 'Member since']: formatMoment(peer.since, world.now()),
    });
  },
});
