import type { VNode } from 'preact';
import { describeDrained, isDrained, leftToMove } from '../../src/api/hosts/describe-drain.ts';
import { api } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Notice } from '../parts/notice.tsx';
import type { HostProps, HostsProps } from './props.ts';
import { EvidenceButton } from './evidence-dialog.tsx';

export function Drain({ peer: { id, name }, peers }: HostProps & HostsProps): VNode {
  const isLast = !peers.some((other) => other.id !== id && other.state === 'alive' && !other.draining);
  return (
    <EvidenceButton
      evidence={`/kith/peers/${id}/evidence?step=drain`}
      title={`Drain ${name}`}
      action={{ name: 'Drain', run: () => api.patch(`/kith/peers/${id}`, { draining: true }) }}
    >
      <p>
        Dynos move to other hosts, unless they are pinned or their volume has no current copy elsewhere. The
        drain lasts until you end it, even after a reboot.
      </p>
      {isLast && <Notice tone="warning" message="No other host can take dynos now" />}
    </EvidenceButton>
  );
}

export function EndDrain({ peer: { id, name } }: HostProps): VNode {
  return (
    <DialogButton
      title={`End the drain of ${name}`}
      action={{ name: 'End the drain', run: () => api.patch(`/kith/peers/${id}`, { draining: false }) }}
    >
      <p>{name} will accept dynos again.</p>
    </DialogButton>
  );
}

export function DrainProgress({ peer }: HostProps): VNode {
  if (!isDrained(peer))
    return (
      <Notice
        tone="info"
        message={`Moving dynos elsewhere: ${leftToMove(peer)} left`}
        hint="If this lasts, check that other hosts have room."
      />
    );
  const stopping = [...peer.staying.filter(({ follower }) => !follower), ...(peer.pinned ?? [])];
  const names = stopping.map(({ app, dyno }) => `${dyno} of ${app}`).join(', ');
  return (
    <Notice
      tone={names === '' ? 'good' : 'warning'}
      message={describeDrained(peer)}
      hint={names === '' ? undefined : `Switching it off stops ${names}.`}
    />
  );
}
