import { PlatformError } from '../../../../../src/errors.ts';
import type { DynoSpec } from '../../../../../src/interfaces/runtime.ts';
import { networkModeOf } from '../../../../../src/ledger/containers/network-mode.ts';
import { acceptingAddress } from '../../lib/watch-address.ts';

/** On the host's network, another program's port would pass for the dyno's, and get the app's requests. */
export async function mustHaveUsablePort(
  { container }: DynoSpec,
  port: number | null,
  gateway: string,
): Promise<void> {
  if (port === null) return;
  const { tag } = networkModeOf(container);
  if (tag === 'none') throw new PlatformError('conflict', 'A dyno with offline=true cannot serve a port');
  if (tag === 'host' && (await acceptingAddress([gateway], port)) !== null)
    throw new PlatformError('conflict', `Another program on this host uses port ${port}`);
}
