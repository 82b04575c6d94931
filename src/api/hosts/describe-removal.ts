import type { PeerVolume } from '../data/peer-volumes.ts';
import type { PeerResource } from './peer.ts';

export function describeRemoval(host: string, volumes: readonly PeerVolume[]): string {
  const lost = volumes.map(
    ({ app, name, follower, live_copy }) =>
      `${name} of ${app}${follower ? ` (its follower on ${follower} stays)` : ''}${live_copy ? ` (its live copy on ${live_copy} stays)` : ''}`,
  );
  return `This permanently removes the peer ${host}${lost.length === 0 ? '' : ` and its volumes ${lost.join(', ')}`}`;
}

export function describeLostCopies({
  name: host,
  live_copies: copies = [],
  trashed_volumes: trashed = [],
}: Pick<PeerResource, 'name' | 'live_copies' | 'trashed_volumes'>): readonly string[] {
  return [
    ...copies.map(
      ({ app, name, is_unverified: isUnverified }) =>
        `The volume ${name} of ${app} loses its live copy with ${host}${isUnverified === true ? `, and has not been verified since it moved. \`kith peers:remove ${host}\` verifies it first, unless forced` : ''}`,
    ),
    ...trashed.map(
      ({ app, name }) =>
        `The destroyed app ${app} has its volume ${name} on ${host}. Without that host, restoring it needs a live copy or a backup`,
    ),
  ];
}

export function describeReplacement(host: string): string {
  return `This permanently removes ${host}, and returns its data to the newest backups, unless a live copy or follower has it`;
}

export function describeHostRecovery(host: string): string {
  return `This continues the data of ${host} on other hosts`;
}
