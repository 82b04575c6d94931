import type { VNode } from 'preact';
import { volumesToRecover } from '../../src/api/hosts/recover-host.ts';
import type { HostProps, HostsProps } from '../hosts/props.ts';
import { RecoverHost } from '../hosts/recover-host.tsx';
import { Remove } from '../hosts/remove.tsx';
import { Replace } from '../hosts/replace.tsx';
import { useSteady } from '../lib/steady.ts';
import { BringBack } from '../hosts/bring-back.tsx';

/** Removing a host cannot be undone, so that button is folded away behind the step that loses nothing. */
export function LostHost({ peer, peers }: HostProps & HostsProps): VNode {
  const hasData = useSteady(volumesToRecover(peer).length > 0);
  return (
    <>
      <BringBack peer={peer} />
      <RecoverHost peer={peer} />
      <details>
        <summary>Is {peer.name} gone for good?</summary>
        {hasData ? <Replace peer={peer} peers={peers} /> : <Remove peer={peer} />}
      </details>
    </>
  );
}
