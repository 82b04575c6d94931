import type { VNode } from 'preact';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Select, optionalOf } from '../parts/fields.tsx';
import { Loaded } from '../parts/notice.tsx';
import { HostSelect } from './host-select.tsx';
import { consentIn, EvidenceButton } from '../hosts/evidence-dialog.tsx';

/** Both are names. */
type Props = { readonly app: string; readonly volume: string };

const MODES = [
  { value: 'manual', label: 'Wait until I recover the volume' },
  { value: 'auto', label: 'Take over after 30 seconds (needs three hosts)' },
] as const;
/** Sending `auto` again would replace the policy's wait with the short one. */
const UNCHANGED = { value: '', label: 'Take over, with the present wait' };

export function LiveCopy({ app, volume }: Props): VNode {
  const run = (form: FormData): Promise<unknown> =>
    api.put(`/kith/apps/${app}/volumes/${volume}/live-copy`, {
      enabled: true,
      peer: optionalOf(form, 'peer'),
      failover: MODES.find(({ value }) => value === form.get('failover'))?.value,
      ...consentIn(form),
    });
  return (
    <EvidenceButton
      evidence={`/kith/apps/${app}/volumes/${volume}/evidence?step=alone`}
      label="Live copy"
      title={`Live copy of ${volume}`}
      action={{ name: 'Save', run }}
    >
      <p>
        Another host gets all changes within seconds, also of volumes that are mounted together with this one.
        A live copy is not a backup: it copies deletions too.
      </p>
      <Settings app={app} volume={volume} />
    </EvidenceButton>
  );
}

function Settings({ app, volume }: Props): VNode {
  const volumes = useResource(`/kith/apps/${app}/volumes`, { everyMs: null });
  const { peer, live_copy: copy } = volumes.data?.find(({ name }) => name === volume) ?? {};
  return (
    <Loaded from={volumes}>
      {() => (
        <>
          <HostSelect
            none={copy?.peer ? `Stay on ${copy.peer.name}` : 'Let Kith choose'}
            holder={peer?.id}
            isOther
          />
          <Select
            label="If the volume's host dies"
            name="failover"
            options={copy?.failover === 'auto' ? [UNCHANGED, ...MODES] : MODES}
            value={copy?.failover === 'auto' ? UNCHANGED.value : 'manual'}
            hint="A takeover loses the last seconds of writes. To allow it, the dynos stop if their host is cut off for most of the wait."
          />
        </>
      )}
    </Loaded>
  );
}

export function RemoveLiveCopy({ app, volume }: Props): VNode {
  const run = (form: FormData): Promise<unknown> =>
    api.put(`/kith/apps/${app}/volumes/${volume}/live-copy`, { enabled: false, ...consentIn(form) });
  return (
    <EvidenceButton
      evidence={`/kith/apps/${app}/volumes/${volume}/evidence?step=alone`}
      label="Remove the live copy"
      title={`Remove the live copy of ${volume}`}
      action={{ name: 'Remove', run, confirm: volume }}
    >
      <p>
        This deletes the live copy of {volume}, and of volumes that are mounted together with it. The
        originals stay.
      </p>
    </EvidenceButton>
  );
}
