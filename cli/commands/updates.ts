import { RUNNING_STAGES } from '../../src/ledger/restore-points/point-types.ts';
import type { UpdateInfoResource, UpdateResource } from '../../src/api/updates/update.ts';
import { describePoint, TAG_WORDS } from '../../src/api/updates/point-words.ts';
import { NO_IMAGES, ONE_APP_FLAGS } from '../lib/deploys/images.ts';
import { ApiError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { checkUpdates, readUpdates } from '../lib/deploys/updates/points.ts';
import { versionNews } from '../../src/api/updates/version-news.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  flags: ONE_APP_FLAGS,
  details:
    'Asks the registries for newer images, and compares installations with the catalogue. With -a, also lists the restore points of that app or its project.',
  async run(context) {
    const { api, screen, flags } = context;
    const apps =
      flags.app === undefined
        ? (await api.get('/kith/updates')).flatMap((each) => each.apps[0]?.id ?? [])
        : [flags.app];
    const all: UpdateInfoResource[] = [];
    for (const app of apps) all.push(await checkIfAllowed(context, app));
    if (screen.isJson) return screen.json(all);
    const rows = all.flatMap(rowsOf);
    const columns = ['App', 'Source', 'Status', ...(screen.isForPerson ? ['Version'] : [])];
    if (rows.length > 0)
      screen.table(
        columns,
        rows.map((row) => row.slice(0, columns.length)),
      );
    else if (flags.app === undefined) screen.line(NO_IMAGES);
    for (const each of all) {
      if (flags.app !== undefined) printPoints(context, each);
      for (const { app, error } of each.images) if (error !== null) screen.warn(`${app.name}: ${error}`);
      if (each.available)
        screen.note(`To update ${each.name}: kith updates:apply -a ${each.apps.at(-1)?.name}`);
    }
  },
});

/** A viewer gets the last known answers. */
function checkIfAllowed(context: Context, app: string): Promise<UpdateInfoResource> {
  return checkUpdates(context, app).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 403) return readUpdates(context, app);
    throw error;
  });
}

function rowsOf({ name, entry, images }: UpdateResource): readonly string[][] {
  return [
    ...(entry?.changed === true ? [[name, `catalogue entry ${entry.name}`, TAG_WORDS.available, '']] : []),
    ...images.map((each) => [each.app.name, each.image, TAG_WORDS[each.status], versionNews(each)]),
  ];
}

function printPoints({ screen }: Context, { name, points, job, images }: UpdateInfoResource): void {
  if (images.length > 0) screen.line('');
  if (points.length === 0) screen.line(`${name} has no restore points.`);
  else
    screen.table(
      ['Restore point', 'Saved', 'Size', 'Reason'],
      points.map((point) => [point.id, point.created_at, formatSize(point.bytes), describePoint(point)]),
    );
  for (const { id, obstacle } of points)
    if (obstacle !== null) screen.warn(`Cannot go back to ${id}. ${obstacle}`);
  if (job !== null && RUNNING_STAGES.includes(job.stage))
    screen.note(`Kith is ${job.stage === 'restoring' ? 'restoring' : 'saving'} its data now`);
  if (job?.error != null) screen.warn(`The last backup or restore failed: ${job.error}`);
}
