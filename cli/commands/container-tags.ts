import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  ofApp: true,
  examples: ['kith container:tags'],
  async run(context) {
    const { api, screen } = context;
    const tags = await api.get(`/kith${await context.appPath('/registry/tags')}`);
    if (screen.isJson) return screen.json(tags);
    if (tags.length === 0)
      return screen.note('No images were pushed. Push one with `kith container:push web -a APP`');
    screen.table(
      ['Image', 'Digest', 'Size', 'Pushed'],
      tags.map(({ id, digest, size, pushed_at }) => [
        id,
        digest.slice(0, 19),
        formatSize(size),
        formatMoment(pushed_at, context.world.now()),
      ]),
    );
  },
});
