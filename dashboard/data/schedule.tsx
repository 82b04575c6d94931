import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { BackupScheduleResource } from '../../src/api/data/backup.ts';
import type { BodyAt } from '../../src/api/client.ts';
import { api } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, Select, numberOf, optionalOf, textOf } from '../parts/fields.tsx';
import { Notes } from '../parts/notice.tsx';
import { HostSelect } from './host-select.tsx';
import { NewPassphrase, newPassphraseOf } from './passphrase.tsx';

type Wish = BodyAt<'POST', '/kith/backup-schedules'>;
type Props = {
  readonly subject: Wish['subject'];
  /** The id of the host that has the data. */
  readonly holder?: string | undefined;
  /** The kind of target that is chosen at first. If it is outside the cluster, hosts are not offered. */
  readonly target?: 'peer' | 'directory' | 's3';
};

const TIMES = [
  { value: '', label: 'As before, or else daily at 03:00' },
  { value: '0 3 * * *', label: 'Daily at 03:00' },
  { value: '0 * * * *', label: 'Every hour' },
  { value: '0 3 * * 0', label: 'Sundays at 03:00' },
] as const;
const TARGETS = [
  { value: 'peer', label: 'On a host' },
  { value: 'directory', label: 'In a folder, such as a NAS' },
  { value: 's3', label: 'In an S3 bucket' },
  { value: 'site', label: 'At a backup site' },
] as const;
const FOLDER_HINT =
  'Mount its disk or share on that host first. Kith then creates the folder, or says which rights it lacks';

export function Schedule(props: Props): VNode {
  const { subject } = props;
  const run = (form: FormData): Promise<BackupScheduleResource> =>
    api.post('/kith/backup-schedules', {
      subject,
      target: targetOf(form),
      cron: optionalOf(form, 'cron'),
      default_time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
      keep: optionalOf(form, 'keep') === undefined ? undefined : numberOf(form, 'keep'),
      engine: 'auto',
      passphrase: newPassphraseOf(form) || undefined,
    });
  const result = ({
    subject: what,
    location,
    cron,
    time_zone: zone,
    keep,
    without,
    notes,
  }: BackupScheduleResource): VNode => (
    <Notes
      outcome={`Scheduled backups of ${what} to ${location}, at "${cron}" (${zone}). It keeps ${keep}${without ? `, and leaves out ${without.join(', ')}` : ''}.`}
      notes={notes}
    />
  );
  return (
    <DialogButton
      label="Schedule backups"
      title={`Schedule backups of ${subject.type === 'cluster' ? 'the cluster' : subject.name}`}
      action={{ name: 'Schedule', run, result }}
    >
      <Target {...props} />
      <Select label="When" name="cron" options={TIMES} />
      <Field
        label="Backups to keep"
        name="keep"
        type="number"
        min={1}
        max={1_000}
        isOptional
        placeholder="As before, or else 7"
      />
      <p class="muted">
        A new schedule makes its first backup now. If a schedule has the same target, this only changes it,
        and empty fields keep their values.
        {subject.type === 'cluster' && ' Dynos that mount a volume may stop while it is packed.'}
      </p>
    </DialogButton>
  );
}

function Target({ subject, holder, target = 'peer' }: Props): VNode {
  const [type, setType] = useState<string>(target);
  const offered = TARGETS.filter(({ value }) => value !== 'peer' || target === 'peer');
  return (
    <>
      <Select label="Keep them" name="target" options={offered} value={target} onChange={setType} />
      {type !== 's3' && type !== 'site' && <HostSelect holder={holder} />}
      {type === 'site' && <Field label="Name of the site" name="site" />}
      {type === 'directory' && (
        <Field label="Folder" name="path" placeholder="/mnt/nas/kith" hint={FOLDER_HINT} />
      )}
      {type === 's3' && (
        <>
          <Field label="Bucket URL" name="url" type="url" placeholder="https://HOST/BUCKET/PREFIX" />
          <Field
            label="Region"
            name="region"
            placeholder="As before, or else us-east-1"
            isOptional
            hint="Kith corrects it if the server names another"
          />
          <Field label="Access key ID" name="key" />
          <Field label="Secret access key" name="secret" type="password" />
        </>
      )}
      {(subject.type === 'cluster' || type !== 'peer') && <NewPassphrase isOptional />}
    </>
  );
}

function targetOf(form: FormData): Wish['target'] {
  const text = (name: string): string => textOf(form, name);
  const type = text('target');
  if (type === 'site') return { type, site: text('site') };
  if (type === 's3')
    return {
      type,
      url: text('url'),
      region: optionalOf(form, 'region'),
      access_key_id: text('key'),
      secret_access_key: text('secret'),
    };
  return type === 'directory'
    ? { type, peer: text('peer'), path: text('path') }
    : { type: 'peer', peer: text('peer') };
}
