import type { VNode } from 'preact';
import type { HostRecoveryResource } from '../../src/api/data/backup.ts';
import { describeHostRecovery } from '../../src/api/hosts/describe-removal.ts';
import { WHILE_COPYING } from '../data/limits.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Opener, type Opened } from '../parts/dialog.tsx';
import { Loaded, Notes, Warnings } from '../parts/notice.tsx';
import type { HostProps } from './props.ts';
import { hasCopies, HowToStart } from './bring-back.tsx';
import { consentIn, EvidenceDialog } from './evidence-dialog.tsx';

/** Lets the live copies and followers of a silent host's data take over now. */
export function RecoverHost({ peer }: HostProps): VNode {
  const isUp = peer.state === 'alive' || peer.state === 'restarting';
  return (
    <Opener
      label="Take over now"
      title={`Take over now from ${peer.name}`}
      isHidden={isUp || !hasCopies(peer)}
    >
      {(opened) => <RecoverDialog peer={peer} {...opened} />}
    </Opener>
  );
}

export function RecoverDialog({ peer, ...opened }: HostProps & Opened): VNode {
  const path = `/kith/peers/${peer.id}/recover` as const;
  const preview = useResource(path, { everyMs: null });
  const run = (form: FormData): Promise<HostRecoveryResource> =>
    api.post(path, consentIn(form), WHILE_COPYING);
  const result = ({ notes, failures }: HostRecoveryResource): VNode => (
    <>
      <Notes
        outcome={`${failures.length > 0 ? 'Some data still' : 'No data'} waits for ${peer.name}.`}
        notes={notes}
      />
      <Warnings messages={failures.map(({ message, hint }) => `${message}. ${hint}`)} />
    </>
  );
  // Nobody should agree before the losses are shown.
  const action = preview.data === null ? undefined : { name: 'Take over', run, result, confirm: peer.name };
  return (
    <EvidenceDialog {...opened} evidence={`/kith/peers/${peer.id}/evidence?step=takeover`} action={action}>
      <HowToStart peer={peer} />
      <p>
        <strong>If you cannot, take over.</strong> {describeHostRecovery(peer.name)}.
      </p>
      <Loaded from={preview}>{({ warnings }) => <Warnings messages={warnings} />}</Loaded>
    </EvidenceDialog>
  );
}
