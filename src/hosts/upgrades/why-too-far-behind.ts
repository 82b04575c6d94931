import type { PeerId } from '../../ids.ts';
import { floorOf } from '../../ledger/floor.ts';
import { OLDEST_FORMAT, OLDEST_RELEASE } from '../../ledger/format.ts';
import { isOlderBuild } from '../../ledger/upgrades/older-build.ts';
import type { View } from '../../ledger/view.ts';
import { listSome } from '../../lib/text/list-some.ts';

export const TWO_WAYS = `Upgrade through the releases in turn, with ${OLDEST_RELEASE} first. Or stop all hosts, install the new version on each, and start them`;

export type Remembered = {
  readonly self: PeerId;
  /** What the other members last announced. */
  readonly formats: Readonly<Record<string, number>>;
  /** The version that this host ran until now. An old one may have kept no formats. */
  readonly formerVersion: string;
};

/** Why this host must not switch to this version while the others keep theirs. Null if it may. */
export function whyTooFarBehind(
  view: Pick<View, 'members' | 'sites'>,
  { self, formats, formerVersion }: Remembered,
): string | null {
  if (floorOf(view) < OLDEST_FORMAT) return null;
  const assumed = isOlderBuild(formerVersion, OLDEST_RELEASE) ? 0 : OLDEST_FORMAT;
  const names = [...view.members.values()]
    .filter(({ peer, state }) => state === 'member' && peer !== self)
    .filter(({ peer }) => (formats[peer] ?? assumed) < OLDEST_FORMAT)
    .map(({ name }) => `"${name}"`);
  if (names.length === 0) return null;
  return `The new version cannot work beside the Kith on ${listSome(names)}, so nothing was changed. ${TWO_WAYS}`;
}
