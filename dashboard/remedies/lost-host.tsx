import type { VNode } from 'preact';
import { volumesToRecover } from '../../src/api/hosts/recover-host.ts';
import type { HostProps, HostsProps } from '../hosts/props.ts';
import { RecoverDialog } from '../hosts/recover-host.tsx';
import { Remove } from '../hosts/remove.tsx';
import { Replace } from '../hosts/replace.tsx';
import { useSteady } from '../lib/steady.ts';
import { Opener } from '../parts/dialog.tsx';
import { BringBack } from '../hosts/bring-back.tsx';

/** One button for the next step. Removing a host cannot be undone, so that is folded away. */
export function LostHost({
  peer,
  peers,
  takesOver,
}: HostProps & HostsProps & { readonly takesOver: boolean }): VNode {
  const hasData = useSteady(volumesToRecover(peer).length > 0);
  const title = `Bring ${peer.name} back, or take over`;
  return (
    <>
      {takesOver ? (
        <Opener label={title} title={title}>
          {(opened) => <RecoverDialog peer={peer} {...opened} />}
        </Opener>
      ) : (
        <BringBack peer={peer} />
      )}
      <details>
        <summary>Is {peer.name} gone for good?</summary>
        {hasData ? <Replace peer={peer} peers={peers} /> : <Remove peer={peer} />}
      </details>
    </>
  );
}
