import type { VNode } from 'preact';
import type { RecoveryResource } from '../../src/api/data/backup.ts';
import { request } from '../lib/api.ts';
import { DialogButton, fieldOf } from '../parts/dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { Notes } from '../parts/notice.tsx';
import { WHILE_COPYING } from './limits.ts';

export function RestoreCluster({ cluster }: { readonly cluster: string }): VNode {
  async function run(form: FormData): Promise<RecoveryResource> {
    const passphrase = btoa(String.fromCodePoint(...new TextEncoder().encode(fieldOf(form, 'passphrase'))));
    const upload = { file: form.get('file') as File, headers: { 'kith-passphrase': passphrase } };
    return (await request('PUT', '/kith/cluster/backup', { ...upload, ...WHILE_COPYING })).body;
  }
  const result = ({ notes }: RecoveryResource): VNode => (
    <Notes outcome="The agent now restarts with the restored cluster." notes={notes} />
  );
  return (
    <DialogButton
      label="Restore a cluster"
      title="Restore a cluster"
      action={{ name: 'Restore', run, result, confirm: cluster }}
    >
      <p>
        This replaces the empty cluster {cluster}, with its users and settings. You then sign in as you did in
        the restored cluster. A damaged file or a wrong passphrase changes nothing.
      </p>
      <p>Afterwards, schedule backups again and invite the other hosts.</p>
      <label>
        Backup file
        <input name="file" type="file" required />
      </label>
      <Field label="Passphrase" name="passphrase" type="password" />
    </DialogButton>
  );
}
