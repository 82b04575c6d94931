import { localZone } from '../../src/dynos/schedule/local-zone.ts';
import type { BackupScheduleResource } from '../../src/api/data/backup.ts';
import type { BodyAt } from '../../src/api/client.ts';
import { type Fields, parseTarget, PASSPHRASE_HELP, readChangedPassphrase } from '../lib/data/backups.ts';
import { findSqlDatabase } from '../lib/data/databases/databases.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { unchecked } from '../lib/api/unchecked.ts';

export default defineCommand({
  ofApp: true,
  args: {
    what: { is: 'required', summary: 'cluster, database or volume' },
    name: { is: 'optional', summary: 'name of the volume, or of the database if the app has several' },
  },
  flags: {
    to: {
      kind: 'list',
      value: 'TARGET',
      summary: 'PEER, PEER:/DIRECTORY, site:NAME or https://HOST/BUCKET/PREFIX',
    },
    peer: { kind: 'list', value: 'PEER', summary: 'keep the backups on this host, like --to PEER' },
    at: { value: 'CRON', summary: 'when to back up (default: "0 3 * * *")' },
    'time-zone': { value: 'ZONE', summary: "time zone (default: this computer's)" },
    keep: { value: 'COUNT', summary: 'good backups to keep (default: 7)' },
    engine: { value: 'ENGINE', summary: 'restic or archive, for a volume or the cluster' },
    without: { kind: 'list', value: 'APP/VOLUME', summary: 'leave a volume out of a cluster backup' },
  },
  details: `The first backup starts immediately. restic stores only changes while the app runs, and is the default for volumes and the cluster. For an archive, dynos that mount a volume stop while it is packed, except for Kith's database servers. Repeat --to for several targets. To change a schedule, repeat the command with the same target. An omitted flag or passphrase keeps its value, and an empty flag restores its default. Each of the last seven days also keeps its first backup, unless --keep is below 7. A bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_REGION if its server does not name its region. Backups of the cluster, and all backups in a directory, bucket or backup site, are sealed. ${PASSPHRASE_HELP}`,
  examples: [
    'kith backups:schedule cluster --to attic:/mnt/nas/kith',
    'kith backups:schedule database -a blog --peer attic --at "0 * * * *"',
    'kith backups:schedule volume data --to https://s3.example.com/bucket',
  ],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const named = [...flags.peer, ...flags.to];
    const targets = (named.length === 0 ? [undefined] : named).map((to) => parseTarget(to, world, '--to '));
    if (flags.engine && !['restic', 'archive'].includes(flags.engine))
      throw new UsageError(`Unknown engine "${flags.engine}". Available engines: restic, archive`);
    const given = <Value>(
      text: string | undefined,
      parse: (text: string) => Value,
    ): Value | null | undefined => (text === undefined ? undefined : text.trim() === '' ? null : parse(text));
    const without = flags.without.filter((each) => each !== '').map(parseVolume);
    const settings = {
      cron: given(flags.at, String),
      time_zone: given(flags['time-zone'], String),
      default_time_zone: localZone(),
      keep: given(flags.keep, (text) => parseCount('keep', text, 0)),
      engine: flags.engine === '' ? null : unchecked(flags.engine ?? 'auto'),
      without: flags.without.length === 0 ? undefined : without,
      subject: await subjectOf(context, args.what, args.name),
    };
    const isSealed = (target: Fields): boolean =>
      settings.subject.type === 'cluster' || target.type !== 'peer';
    const passphrase = targets.some(isSealed) ? await readChangedPassphrase(world) : undefined;
    const schedules: BackupScheduleResource[] = [];
    for (const target of targets) {
      const body = {
        ...settings,
        target: unchecked(target),
        passphrase: isSealed(target) ? passphrase : undefined,
      };
      const schedule = await screen.progress(
        'Scheduling backups',
        () => api.post('/kith/backup-schedules', body),
        ({ id }) => `done, ${id}`,
      );
      schedules.push(schedule);
      if (!screen.isJson) screen.lines(describe(schedule));
      for (const note of schedule.notes ?? []) screen.warn(note);
    }
    const others = schedules.slice(0, -1);
    if (screen.isJson) return screen.json({ ...schedules.at(-1), ...(others.length > 0 && { others }) });
    if (passphrase !== undefined)
      screen.line('Keep the passphrase outside the cluster. You need it if all hosts are lost.');
  },
});

function describe(schedule: BackupScheduleResource): readonly string[] {
  const { subject, location, cron, time_zone, keep, repository, without = [] } = schedule;
  const engine = repository === undefined ? '' : `, into the restic repository ${repository}`;
  return [
    `Backing up ${subject} to ${location} at "${cron}" (${time_zone})${engine}. See \`kith backups\``,
    `It keeps ${keep} good backup${keep === 1 ? '' : 's'}${without.length === 0 ? '' : `, and leaves out ${without.join(', ')}`}`,
  ];
}

function parseVolume(text: string): { readonly app: string; readonly name: string } {
  const [, app, name] = /^([^/]+)\/([^/]+)$/.exec(text) ?? [];
  if (app === undefined || name === undefined)
    throw new UsageError(`Expected --without APP/VOLUME, got "${text}"`);
  return { app, name };
}

async function subjectOf(
  context: Pick<Context, 'api' | 'app'>,
  type: string,
  name: string | undefined,
): Promise<BodyAt<'POST', '/kith/backup-schedules'>['subject']> {
  if (type === 'cluster' && name === undefined) return { type };
  if (type === 'volume' && name !== undefined) return { type, app: await context.app(), name };
  if (type !== 'database')
    throw new UsageError(
      `Expected "cluster", "database [NAME]" or "volume NAME", got "${[type, name].join(' ').trim()}"`,
    );
  const addon = await findSqlDatabase(context, name);
  return { type, app: addon.app.name, name: addon.id };
}
