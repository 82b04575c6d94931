import { ENGINES } from '../../src/lib/databases/engines.ts';
import { prepareRollback } from '../../src/api/data/prepare-rollback.ts';
import { formatTime } from '../../src/lib/text/zoned-time.ts';
import { createBeside } from '../lib/data/databases/create-beside.ts';
import { DUMP_MS, findDatabase } from '../lib/data/databases/databases.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { localZone } from '../../src/dynos/schedule/local-zone.ts';

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  flags: {
    to: { value: 'TIME', summary: '"2026-12-26 14:03[:SS] [ZONE]" or "10 minutes ago"' },
    as: { value: 'NAME', summary: "prefix for the new add-on's config var" },
    'in-place': { kind: 'boolean', summary: "replace the database's contents instead of creating an add-on" },
    confirm: confirmFlag('NAME', 'add-on name, to confirm --in-place'),
  },
  details:
    "A time without a zone is in this computer's. `kith pg:info` shows the available times. The data is loaded in one transaction, and other databases stay as they are.",
  examples: [
    'kith pg:rollback --to "2026-12-26 14:03" -a blog',
    'kith pg:rollback --to "10 minutes ago" --in-place -a blog',
  ],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const isInPlace = flags['in-place'];
    if (flags.to === undefined) throw new UsageError('No time specified', 'Add --to "YYYY-MM-DD HH:MM"');
    if (isInPlace && flags.as !== undefined) throw new UsageError('Use either --as or --in-place');
    if (!isInPlace && flags.confirm !== undefined)
      throw new UsageError('--confirm applies only to --in-place');
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    const app = addon.app.name;
    const asked = { addon: addon.id, to: flags.to, zone: localZone(), now: Date.now };
    const { checked, loadInto } = await prepareRollback(api, asked, { timeoutMs: DUMP_MS });
    const { to, time_zone, server_ahead_ms: aheadMs } = checked;
    const time = `${formatTime(Date.parse(to), time_zone)} ${time_zone}`;
    if (Math.abs(aheadMs) >= 1_000)
      screen.warn(
        `The server's clock was ${Math.round(Math.abs(aheadMs) / 1_000)} s ${aheadMs > 0 ? 'ahead of' : 'behind'} this computer's. Using ${time} by this computer's clock`,
      );
    if (isInPlace)
      await confirm(
        world,
        [addon.name, app],
        flags.confirm,
        `This discards all changes to ${addon.name} since ${time}, and empties any unlogged tables for good`,
      );
    const into = isInPlace ? addon : await createBeside(context, addon, flags.as);
    const result = await screen
      .progress(`Loading the data of ${time} into ${screen.paintErr.cyan(into.name)}`, () =>
        loadInto(into.id),
      )
      .catch((error: unknown) => {
        if (!isInPlace)
          screen.warn(
            `${into.name} may be empty. Remove it with \`kith addons:destroy ${into.name} -a ${app}\``,
          );
        throw error;
      });
    if (screen.isJson) return screen.json({ ...result, time_zone });
    screen.line(
      isInPlace
        ? `To undo this: kith pg:rollback ${addon.name} --to ${result.undo_to} --in-place -a ${app}`
        : `${addon.name} is unchanged. To query the earlier data: kith pg:psql ${into.name} -a ${app}`,
    );
  },
});
