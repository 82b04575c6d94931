import type { BackupResource } from '../../src/api/data/backup.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';
import type { RunningBackupResource } from '../../src/api/data/copy.ts';
import { backupProgress } from '../lib/data/backups.ts';
import { type ListedCopy, readCopies } from '../lib/data/copies.ts';
import { FIND_FLAGS, findFiles } from '../lib/data/find-files.ts';
import { proofLine } from '../lib/data/proof-line.ts';
import { readOthers } from '../lib/data/other-copies.ts';
import { SPARED_HINT } from '../../src/ledger/backups/spared-targets.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  flags: {
    app: { short: 'a', value: 'APP', summary: 'leave out the copies of other apps' },
    ...FIND_FLAGS,
  },
  details:
    'A partial backup can be restored, but it lacks some data or did not reach its target. An unreachable one is on a host that is down or removed. The list also has live copies, restore points, the trash, and data that hosts have set aside. `backups:restore`, `:download` and `:destroy` take the ids.',
  examples: ['kith backups -a blog', 'kith backups --find invoice'],
  async run({ api, screen, flags, world }) {
    const only = flags.app === undefined ? null : await api.get(`/apps/${encodeURIComponent(flags.app)}`);
    if ((flags.find ?? flags.seconds) !== undefined)
      return findFiles({ api, screen }, flags, only?.id ?? null);
    const isShown = ({ app }: Pick<BackupResource, 'app'>): boolean =>
      only === null || app === null || app.id === only.id;
    const schedules = (await api.get('/kith/backup-schedules')).filter(isShown);
    const backups = (await api.get('/kith/backups')).filter(isShown);
    const copies = (await readCopies(api)).filter(isShown);
    const running = (await api.get('/kith/running-backups')).filter(isShown);
    const found = await readOthers(api);
    // An app that was installed again also shows the data of its destroyed namesake.
    const others = found.copies.filter(
      ({ apps }) => only === null || apps.some(({ name }) => name === only.name),
    );
    const silent = found.silent_peers;
    if (screen.isJson)
      return screen.json({ schedules, backups, copies, running, other_copies: others, silent_peers: silent });
    if (silent.length > 0)
      screen.warn(
        `The trash and kept data of these hosts are not listed, because they did not answer: ${silent.join(', ')}`,
      );
    if (schedules.length === 0) screen.line('No backups are scheduled. See `kith help backups:schedule`');
    else {
      screen.table(
        ['SCHEDULE', 'OF', 'TO', 'WHEN', 'KEEP'],
        schedules.map(({ id, subject, location, cron, time_zone, keep, inherited }) => [
          id,
          subject,
          location,
          `${cron} ${time_zone}${inherited === true ? ' (policy)' : ''}`,
          String(keep),
        ]),
      );
    }
    if (schedules.some(({ spared }) => spared === true))
      screen.warn(`This restored cluster deletes no old backups yet. ${SPARED_HINT}`);
    const ids = new Set(copies.map(({ id }) => id));
    const listed: readonly ListedCopy[] = [...copies, ...backups.filter(({ id }) => !ids.has(id))].sort(
      (a, b) => (b.created_at ?? '').localeCompare(a.created_at ?? ''),
    );
    if (listed.length + running.length > 0) {
      screen.line('');
      screen.table(
        ['BACKUP', 'OF', 'STATUS', 'SIZE', 'MADE', 'LOCATION', 'KIND'],
        [
          ...running.map((each) => runningRow(each, world.now())),
          ...listed.map((each) => copyRow(each, world.now())),
        ],
      );
      for (const { id, error } of listed) if (error !== null) screen.line(`${id}: ${error}`);
      for (const { id, note } of backups) if (note !== undefined) screen.line(`${id}: ${note}`);
      for (const proof of schedules.flatMap(({ proofs = [] }) => proofs))
        screen.line(proofLine(proof, formatMoment(proof.tested_at, world.now())));
    }
    if (others.length === 0) return;
    // These come last, because scripts take the first row above for the newest backup.
    screen.line('');
    screen.table(
      ['COPY', 'OF', 'MADE', 'HOST', 'CONTENT'],
      others.map(({ id, subject, created_at: at, host, summary }) => [
        id,
        subject,
        at === null ? '' : formatMoment(at, world.now()),
        host ?? '',
        summary,
      ]),
    );
    if (others.some(({ kind, engine }) => kind === 'disk' && engine === null))
      screen.note('To fetch a file and change nothing, run `kith backups:download ID --path PATH -o FILE`');
    screen.note(
      'To bring one back, run `kith backups:restore ID`. Without --path, a copy of a volume replaces the whole volume',
    );
    if (others.some(({ engine }) => engine !== null))
      screen.note("A database server's copy needs --app APP, and gives that app its data in a new add-on");
  },
});

function copyRow(
  { id, subject, status, bytes, created_at, location, kind }: ListedCopy,
  now: number,
): readonly string[] {
  const made = created_at === null ? '' : formatMoment(created_at, now);
  return [id, subject, status, bytes === null ? '' : formatSize(bytes), made, location, kind ?? ''];
}

function runningRow(backup: RunningBackupResource, now: number): readonly string[] {
  const { subject, started_at, location } = backup;
  return ['-', subject, 'running', backupProgress(backup), formatMoment(started_at, now), location, ''];
}
