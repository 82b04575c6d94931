import type { VNode } from 'preact';
import { volumesToRecover } from '../../src/api/hosts/recover-host.ts';
import { DialogButton } from '../parts/dialog.tsx';
import type { HostProps } from './props.ts';

export function BringBack({ peer }: HostProps): VNode {
  const hasData = volumesToRecover(peer).length > 0;
  return (
    <DialogButton title={`Bring ${peer.name} back`}>
      <p>This is the safest way out. The host rejoins by itself, with everything on its disk.</p>
      <p>Check its power and its network cable, and turn it on.</p>
      <p>
        If it is on, run <code>sudo systemctl restart kith</code> there. If that does not help,{' '}
        <code>sudo journalctl -u kith</code> shows why.
      </p>
      {hasData && (
        <p>
          If you cannot wait, go on with a copy of its data on the <a href="#/data">Data page</a>. The host
          can still return afterwards.
        </p>
      )}
    </DialogButton>
  );
}
