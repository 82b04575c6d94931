import type { VNode } from 'preact';
import type { BackupResource, BackupScheduleResource } from '../../src/api/data/backup.ts';
import { describeBackupProgress } from '../../src/api/data/backup-progress.ts';
import type { RunningBackupResource } from '../../src/api/data/copy.ts';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import type { AppProps } from '../app/props.ts';
import { api } from '../lib/api.ts';
import { scheduleWords } from '../lib/schedule-words.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Badge, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { InputError } from '../parts/form.tsx';
import { List } from '../parts/table.tsx';
import { WHILE_COPYING } from './limits.ts';
import { subjectName } from './data-names.ts';

type Props = { readonly schedule: BackupScheduleResource };

/** With an app, lists only its schedules and the cluster's. */
export function Schedules({ app }: Partial<AppProps>): VNode {
  const all = useResource('/kith/backup-schedules');
  const data = all.data && all.data.filter((schedule) => covers(schedule, app));
  const running = useResource(data?.length ? '/kith/running-backups' : null).data ?? [];
  const runOf = (id: string): RunningBackupResource | undefined =>
    running.find(({ schedule }) => schedule === id);
  return (
    <Section title="Backup schedules">
      {data?.some(({ spared }) => spared === true) === true && <Spared />}
      <List
        from={{ ...all, data }}
        empty="No backups are scheduled."
        isCompact
        columns={{
          Of: ({ id, subject, without = [] }) => (
            <>
              <b>{subjectName(subject)}</b>
              {without.length > 0 && ` without ${without.join(', ')}`} <Progress run={runOf(id)} />
            </>
          ),
          To: ({ location }) => location,
          When: ({ cron, time_zone }) => scheduleWords(cron, time_zone) ?? `${cron} (${time_zone})`,
          Keeps: ({ keep }) => keep,
          Actions: (schedule) =>
            mayAdminister() && (
              <>
                <Run schedule={schedule} />
                {runOf(schedule.id) && <Stop schedule={schedule} />}
                <End schedule={schedule} />
              </>
            ),
        }}
      />
    </Section>
  );
}

export function covers(backup: Pick<BackupResource, 'type' | 'app'>, app: AppOverview | undefined): boolean {
  return app === undefined || backup.type === 'cluster' || backup.app?.id === app.id;
}

function Spared(): VNode {
  const run = (): Promise<unknown> => api.patch('/kith/cluster', { delete_old_backups: true });
  return (
    <div class="card stack">
      <p>This restored cluster deletes no old backups yet, so their targets may fill up.</p>
      {mayAdminister() && (
        <div class="row">
          <DialogButton
            label="Let old backups expire"
            title="Let old backups expire"
            action={{ name: 'Confirm', run }}
          >
            <p>
              From its next backup on, each schedule deletes the backups that it does not keep, also those
              from before the restore. First check the restored data, and turn the original cluster off for
              good.
            </p>
          </DialogButton>
        </div>
      )}
    </div>
  );
}

function Progress({ run }: { readonly run: RunningBackupResource | undefined }): VNode | null {
  if (run === undefined) return null;
  return (
    <>
      <Badge state="running" /> {describeBackupProgress(run)}
    </>
  );
}

function Run({ schedule: { id, subject, location, keep } }: Props): VNode {
  async function run(): Promise<void> {
    const { status, error } = await api.post(
      `/kith/backup-schedules/${id}/backups`,
      undefined,
      WHILE_COPYING,
    );
    if (error !== null)
      throw new InputError(status === 'partial' ? 'The backup is partial' : 'The backup failed', error);
  }
  return (
    <DialogButton
      label="Back up"
      title={`Back up ${subject} to ${location}`}
      action={{ name: 'Back up now', run }}
    >
      <p>
        The backup goes on if you close this page. It counts among the {keep} that are kept
        {keep >= 7 && ', but displaces no nightly backup of the last week'}.
      </p>
    </DialogButton>
  );
}

function Stop({ schedule: { id, subject, location } }: Props): VNode {
  const run = (): Promise<unknown> => api.post(`/kith/backup-schedules/${id}/cancel`);
  return (
    <DialogButton title={`Stop the backup of ${subject} to ${location}`} action={{ name: 'Stop', run }}>
      <p>The schedule and earlier backups stay.</p>
    </DialogButton>
  );
}

function End({ schedule: { id, subject, location } }: Props): VNode {
  const run = (): Promise<unknown> => api.delete(`/kith/backup-schedules/${id}`);
  return (
    <DialogButton title={`End backups of ${subject} to ${location}`} action={{ name: 'End', run }}>
      <p>
        Existing backups stay until you delete them. For a volume or database, this also ends all backups by
        the protection policy.
      </p>
    </DialogButton>
  );
}
