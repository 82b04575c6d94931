import { listTrash } from '../lib/data/addon-trash.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { formatBytes } from '../lib/print/bytes.ts';
import { formatMoment } from '../lib/print/time.ts';

export default defineCommand({
  flags: APP_FLAGS,
  details:
    'Data from destroyed PostgreSQL and Redis add-ons is kept for a week. Restore it with `kith addons:restore NAME`, or delete it sooner with `kith addons:discard NAME`.',
  async run({ api, screen, flags, world }) {
    const { app } = flags;
    const all = await listTrash(api);
    const found =
      app === undefined ? all : all.filter((each) => each.app.name === app || each.app.id === app);
    if (screen.isJson) return screen.json(found);
    if (found.length === 0) {
      screen.line(`No destroyed add-ons in the trash${app === undefined ? '' : ` for ⬢ ${app}`}`);
      return;
    }
    screen.table(
      ['ADD-ON', 'APP', 'SIZE', 'KEPT UNTIL'],
      found.map(({ name, app: owner, bytes, kept_until }) => [
        name,
        owner.destroyed ? `${owner.name} (destroyed)` : owner.name,
        bytes === null ? '' : formatBytes(bytes),
        kept_until === null ? 'no copy yet' : formatMoment(kept_until, world.now()),
      ]),
    );
    for (const { name, fault } of found) {
      if (fault !== null)
        screen.warn(
          `The database of ${name} still exists because it could not be copied to the trash: ${fault}`,
        );
    }
  },
});
