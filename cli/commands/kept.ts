import { preciseDuration } from '../../src/lib/text/duration.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';

export default defineCommand({
  details: 'Kith sets data aside instead of replacing it if it may have writes that exist nowhere else.',
  async run({ api, screen, world }) {
    const kept = await api.get('/kith/kept-copies');
    if (screen.isJson) return screen.json(kept);
    if (kept.silent_peers.length > 0)
      screen.warn(`These hosts did not answer: ${kept.silent_peers.join(', ')}`);
    if (kept.copies.length === 0) return screen.note('No kept data found');
    screen.table(
      ['ID', 'APP', 'VOLUME', 'HOST', 'KEPT', 'PATH'],
      kept.copies.map(({ id, app, volume, peer, kept_at, path }) => [
        id,
        app?.name ?? '',
        volume?.name ?? '',
        peer.name,
        kept_at == null ? '' : formatMoment(kept_at, world.now()),
        path,
      ]),
    );
    for (const { id, lost_seconds: seconds = 0 } of kept.copies)
      if (seconds > 0)
        screen.note(`${id} has ${preciseDuration(seconds * 1_000)} of writes that its volume lacks`);
  },
});
