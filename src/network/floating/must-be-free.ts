import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import { obstacleHint, obstacleText } from './obstacles.ts';

/** What one host found out about an address. `isAnswered` is null if it could not ask. */
export type AddressCheck = {
  readonly peer: PeerId;
  readonly obstacle: string | null;
  readonly isAnswered: boolean | null;
};

/**
 * Requires a host that could hold the address and found it unused.
 * @param unheard the names of members that made no check, because they are down or too old
 * @throws PlatformError
 */
export function mustBeFree(
  address: string,
  checks: readonly AddressCheck[],
  nameOf: (peer: PeerId) => string,
  unheard: readonly string[],
): void {
  const refusal = (code: 'conflict' | 'invalid_params', reason: string, hint: string): PlatformError =>
    new PlatformError(code, `Cannot add ${address}: ${reason}`, { hint });
  const another = "Choose an unused address outside your DHCP server's range";
  const owner = checks.find(({ obstacle }) => obstacle === 'reserved');
  if (owner !== undefined)
    throw refusal('invalid_params', `"${nameOf(owner.peer)}" ${obstacleText('reserved')}`, another);
  if (checks.some(({ isAnswered }) => isAnswered === true))
    throw refusal('conflict', 'another device answers at that address', another);
  if (checks.some(({ obstacle, isAnswered }) => obstacle === null && isAnswered === false)) return;
  const near = checks.find(({ obstacle }) => obstacle !== 'other-network');
  if (near !== undefined) {
    const obstacle = near.obstacle ?? 'helper-failed';
    const reason = `no host could hold it. "${nameOf(near.peer)}" ${obstacleText(obstacle)}`;
    throw refusal('conflict', reason, obstacleHint(obstacle) ?? 'Try again in a moment');
  }
  throw refusal(
    'invalid_params',
    `no ${unheard.length === 0 ? 'host' : 'host that answered'} is on a network that contains it`,
    unheard.length === 0
      ? "Choose an address in the hosts' Ethernet or Wi-Fi network. `kith peers` shows their addresses"
      : `These hosts are down or need \`kith upgrade PACKAGE\`: ${unheard.join(', ')}`,
  );
}
