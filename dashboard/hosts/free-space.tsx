import type { VNode } from 'preact';
import { api } from '../lib/api.ts';
import { DialogButton } from '../parts/dialog.tsx';
import type { HostProps } from './props.ts';
import { formatMiB } from '../../src/lib/text/format-size.ts';

export function FreeSpace({ peer }: HostProps): VNode {
  return (
    <DialogButton
      title={`Free space on ${peer.name}`}
      action={{
        name: 'Free space',
        run: () => api.post('/kith/collections', { peer: peer.id }),
        result: ({ removed_bytes: bytes }) => <p>Freed {formatMiB(bytes / 1024 ** 2)}.</p>,
      }}
    >
      <p>This removes slugs and other files that Kith no longer needs.</p>
    </DialogButton>
  );
}
