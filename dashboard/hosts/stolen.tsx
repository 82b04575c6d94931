import type { VNode } from 'preact';
import { describeTheft, theftNotes } from '../../src/api/hosts/describe-theft.ts';
import { recoverHost, volumesToRecover } from '../../src/api/hosts/recover-host.ts';
import { WHILE_COPYING } from '../data/limits.ts';
import { api, ApiError } from '../lib/api.ts';
import { replaceToken } from '../lib/session.ts';
import { Checkbox, isChecked } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import { Notice } from '../parts/notice.tsx';
import type { HostProps } from './props.ts';
import { lastRemoval } from './remove.tsx';
import { EvidenceButton } from './evidence-dialog.tsx';

export function Stolen({ peer: { id, name, state, volumes } }: HostProps): VNode {
  return (
    <EvidenceButton
      evidence={`/kith/peers/${id}/evidence?step=removal`}
      label="Stolen"
      title={`Report ${name} as stolen`}
      action={{ name: 'Remove', confirm: name, run: (form) => reportTheft(id, isChecked(form, 'force')) }}
    >
      <p>{describeTheft(name)}. Kith then lists the secrets that only you can change.</p>
      {location.protocol === 'https:' && (
        <Notice
          tone="warning"
          message="Your browser may then warn about this page's new certificate"
          hint="If so, run `kith dashboard` on a host, and use its link and fingerprint. Then finish under Hosts"
        />
      )}
      {state === 'alive' && volumes.length > 0 && (
        <Checkbox label="Give up the volumes that it still runs" name="force" isRequired />
      )}
    </EvidenceButton>
  );
}

export async function reportTheft(peer: string, force: boolean): Promise<void> {
  const reported = await api.post('/kith/thefts', { peer, force });
  if (reported.token !== null) {
    replaceToken(reported.token);
    await api.post('/kith/thefts', { peer });
  }
  const removal = { name: reported.host.name, notes: theftNotes(reported) };
  lastRemoval.set(removal);
  location.hash = '#/hosts';
  const { notes, failures } = await recoverHost(
    volumesToRecover(reported.host),
    ({ app, name }) =>
      api.post(`/kith/apps/${app}/volumes/${name}/recover`, { without_majority: true }, WHILE_COPYING),
    (error) => error instanceof ApiError,
  );
  lastRemoval.set({ ...removal, notes: [...removal.notes, ...notes] });
  if (failures.length > 0)
    throw new InputError(failures.map(({ error }) => error.message).join('. '), failures[0]?.error.hint);
}
