import type { VNode } from 'preact';
import { describeLostCopies, describeRemoval } from '../../src/api/hosts/describe-removal.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { api } from '../lib/api.ts';
import { Store } from '../lib/store.ts';
import { Checkbox, isChecked } from '../parts/fields.tsx';
import { Warnings } from '../parts/notice.tsx';
import type { HostProps } from './props.ts';
import { consentIn, EvidenceButton } from './evidence-dialog.tsx';
import type { Consent } from '../../src/api/hosts/evidence.ts';

/** A host's dialogs disappear with it, so the list of hosts shows the outcome. */
export const lastRemoval = new Store<{ readonly name: string; readonly notes: readonly string[] } | null>(
  null,
);

export function Remove({ peer }: HostProps): VNode {
  const { name, volumes } = peer;
  return (
    <EvidenceButton
      evidence={`/kith/peers/${peer.id}/evidence?step=removal`}
      title={`Remove ${name}`}
      action={{
        name: 'Remove',
        confirm: name,
        run: (form) => removeHost(peer, { force: isChecked(form, 'force'), notes: [], ...consentIn(form) }),
      }}
    >
      <p>{describeRemoval(name, volumes)}.</p>
      <Warnings messages={describeLostCopies(peer)} />
      {volumes.length > 0 && (
        <Checkbox
          label="Give up these volumes"
          name="force"
          isRequired
          hint="To keep them, move them first, or replace the host if it is dead."
        />
      )}
    </EvidenceButton>
  );
}

export async function removeHost(
  { id, name }: PeerResource,
  { notes, ...body }: Consent & { readonly force: boolean; readonly notes: readonly string[] },
): Promise<void> {
  const { warning } = await api.delete(`/kith/peers/${id}`, body);
  lastRemoval.set({ name, notes: notes.concat(warning ?? []) });
  location.hash = '#/hosts';
}
