import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { BodyAt } from '../../src/api/client.ts';
import type { RecoveryResource } from '../../src/api/data/backup.ts';
import { api, request } from '../lib/api.ts';
import { DialogButton, fieldOf } from '../parts/dialog.tsx';
import { Field, Select, optionalOf, textOf } from '../parts/fields.tsx';
import { Notes } from '../parts/notice.tsx';
import { WHILE_COPYING } from './limits.ts';

type Target = BodyAt<'POST', '/kith/cluster/restore'>['target'];

const SOURCES = [
  { value: 'file', label: 'A file on this computer' },
  { value: 'directory', label: 'A folder on this host, such as a NAS' },
  { value: 's3', label: 'An S3 bucket' },
  { value: 'site', label: 'A backup site' },
] as const;

export function RestoreCluster({ cluster }: { readonly cluster: string }): VNode {
  const result = ({ notes }: RecoveryResource): VNode => (
    <Notes outcome="The agent now restarts with the restored cluster." notes={notes} />
  );
  return (
    <DialogButton
      label="Restore a cluster"
      title="Restore a cluster"
      action={{ name: 'Restore', run: restore, result, confirm: cluster }}
    >
      <p>
        This replaces the empty cluster {cluster}, with its users and settings. You then sign in as you did in
        the restored cluster. A damaged backup or a wrong passphrase changes nothing.
      </p>
      <p>Your backup schedules resume where their targets answer. Afterwards, invite the other hosts.</p>
      <Source />
      <Field label="Passphrase" name="passphrase" type="password" />
    </DialogButton>
  );
}

function Source(): VNode {
  const [type, setType] = useState('file');
  return (
    <>
      <Select label="Restore from" name="source" options={SOURCES} value="file" onChange={setType} />
      {type === 'file' && (
        <label>
          Backup file
          <input name="file" type="file" required />
        </label>
      )}
      {type === 'directory' && <Field label="Folder" name="path" placeholder="/mnt/nas/kith" />}
      {type === 'site' && (
        <Field label="Name of the site" name="site" hint="First link it again under its former name" />
      )}
      {type === 's3' && (
        <>
          <Field label="Bucket URL" name="url" type="url" placeholder="https://HOST/BUCKET/PREFIX" />
          <Field label="Region" name="region" isOptional hint="Only if the server does not name it" />
          <Field label="Access key ID" name="key" />
          <Field label="Secret access key" name="secret" type="password" />
        </>
      )}
    </>
  );
}

async function restore(form: FormData): Promise<RecoveryResource> {
  const [target, passphrase] = [targetOf(form), fieldOf(form, 'passphrase')];
  if (target !== null) return await api.post('/kith/cluster/restore', { target, passphrase }, WHILE_COPYING);
  const encoded = btoa(String.fromCodePoint(...new TextEncoder().encode(passphrase)));
  const upload = { file: form.get('file') as File, headers: { 'kith-passphrase': encoded } };
  return (await request('PUT', '/kith/cluster/backup', { ...upload, ...WHILE_COPYING })).body;
}

/** Null for a file. */
function targetOf(form: FormData): Target | null {
  const text = (name: string): string => textOf(form, name);
  const type = text('source');
  if (type === 'site') return { type, site: text('site') };
  if (type === 'directory') return { type, path: text('path') };
  if (type !== 's3') return null;
  const region = optionalOf(form, 'region');
  return { type, url: text('url'), region, access_key_id: text('key'), secret_access_key: text('secret') };
}
