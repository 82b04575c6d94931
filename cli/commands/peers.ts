import { defineCommand } from '../lib/line/command.ts';
import {
  describeDrain,
  formatDisk,
  formatMemory,
  paintRuntime,
  paintState,
  relayedPairs,
} from '../lib/hosts/peers.ts';

export default defineCommand({
  async run({ api, screen }) {
    const peers = await api.get('/kith/peers');
    if (screen.isJson) return screen.json(peers);
    screen.table(
      ['PEER', 'STATE', 'RUNTIME', 'DYNOS', 'LOAD', 'MEMORY', 'DISK', 'API', 'VERSION'],
      peers.map((peer) => [
        peer.self ? `${peer.name} *` : peer.name,
        paintState(peer, screen.paint),
        paintRuntime(peer, screen.paint),
        String(peer.dynos),
        peer.load === null ? '' : peer.load.toFixed(1),
        formatMemory(peer),
        formatDisk(peer, screen.paint),
        peer.addresses.api ?? '',
        peer.version ?? '',
      ]),
    );
    screen.line();
    // Isolation descriptions are long and usually identical, so print each only once.
    const said = Map.groupBy(peers, ({ isolation }) => isolation);
    for (const [isolation, alike] of said) {
      const who = alike.length > 1 && said.size === 1 ? 'All' : alike.map(({ name }) => name).join(', ');
      if (isolation !== null) screen.line(`${who}: ${isolation}`);
    }
    for (const { peers: pair, through } of relayedPairs(peers))
      screen.line(`${pair} are linked through ${through}`);
    for (const text of peers.flatMap((peer) => describeDrain(peer) ?? []))
      screen.line(screen.paint.yellow(text));
    for (const { name, runtime_down: down } of peers) {
      if (down !== null) screen.line(screen.paint.red(`${name} cannot start dynos: ${down}`));
    }
  },
});
