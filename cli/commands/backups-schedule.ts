import { localZone } from '../lib/local-zone.ts';
import type { BackupScheduleResource } from '../../src/api/backup.ts';
import { type Fields, parseTarget, PASSPHRASE_HELP, readNewPassphrase } from '../lib/backups.ts';
import { findDatabase, POSTGRESQL } from '../lib/databases/databases.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { parseCount } from '../lib/line/parse-count.ts';

export default defineCommand({
  ofApp: true,
  args: {
    what: { is: 'required', summary: 'cluster, database or volume' },
    name: { is: 'optional', summary: 'name of the volume, or of the database if the app has several' },
  },
  flags: {
    to: { kind: 'string', value: 'TARGET', summary: 'PEER, PEER:/DIRECTORY or https://HOST/BUCKET/PREFIX' },
    at: { kind: 'string', value: 'CRON', summary: 'when to back up (default: "0 3 * * *")' },
    'time-zone': { kind: 'string', value: 'ZONE', summary: "time zone (default: this computer's)" },
    keep: { kind: 'string', value: 'COUNT', summary: 'good backups to keep (default: 7)' },
  },
  details: `The first backup starts immediately. Dynos that mount a volume stop while it is packed, except for Kith's database servers. Repeat the command with the same target to replace the schedule. A bucket needs AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and possibly AWS_REGION. Backups of the cluster, and all backups in a directory or bucket, are sealed. ${PASSPHRASE_HELP}`,
  examples: [
    'kith backups:schedule cluster --to attic:/mnt/nas/kith',
    'kith backups:schedule database -a blog --to attic --at "0 * * * *"',
    'kith backups:schedule volume data --to https://s3.example.com/bucket',
  ],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const target = parseTarget(flags.to, world, '--to ');
    const keep = parseCount('keep', flags.keep, 7);
    const subject = await subjectOf(context, args.what, args.name);
    const passphrase =
      subject.type === 'cluster' || target.type !== 'peer' ? await readNewPassphrase(world) : null;
    const time_zone = flags['time-zone'] ?? localZone();
    const schedule = await screen.progress(
      'Scheduling backups',
      () =>
        api.post<BackupScheduleResource>('/kith/backup-schedules', {
          subject,
          target,
          cron: flags.at,
          time_zone,
          keep,
          passphrase,
        }),
      ({ id }) => `done, ${id}`,
    );
    if (screen.isJson) return screen.json(schedule);
    screen.line(
      `Backing up ${schedule.subject} to ${schedule.location} at "${schedule.cron}" (${schedule.time_zone}). See \`kith backups\``,
    );
    if (passphrase !== null)
      screen.line('Keep the passphrase outside the cluster. You need it if all hosts are lost.');
  },
});

async function subjectOf(
  context: Pick<Context, 'api' | 'app'>,
  type: string,
  name: string | undefined,
): Promise<Fields> {
  if (type === 'cluster' && name === undefined) return { type };
  if (type === 'volume' && name !== undefined) return { type, app: await context.app(), name };
  if (type !== 'database')
    throw new UsageError(
      `Expected "cluster", "database [NAME]" or "volume NAME", got "${[type, name].join(' ').trim()}"`,
    );
  const addon = await findDatabase(context.api, POSTGRESQL, name, () => context.app());
  return { type, app: addon.app.name, name: addon.id };
}
