import type { ImageUpdateResource } from './update.ts';

/** `2.1`, or `2.1 → 2.2` while an update is available. */
export function versionNews({ version, latest_version: latest, status }: ImageUpdateResource): string {
  return status === 'current' || latest === undefined ? version : `${version} → ${latest}`;
}
