import { fingerprint } from '../settings/compose-marker.ts';

/** For apps and volumes alike. */
const NAME_LENGTH_MAX = 30;

/** Makes a valid name. A long one ends in a hash, so that it stays distinct and is the same in every run. */
export function shortName(text: string): string {
  const name = text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '');
  if (name.length <= NAME_LENGTH_MAX && /^[ -~]+$/.test(text) && name !== '') return name;
  return `${name.slice(0, NAME_LENGTH_MAX - 7)}-${fingerprint(text).slice(0, 6)}`.replace(/^-|-(?=-)/, '');
}
