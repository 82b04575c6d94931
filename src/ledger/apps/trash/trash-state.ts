import type { Hlc } from '../../hlc.ts';
import type { Register } from '../../register.ts';
import type { Fate } from './trash-types.ts';

export type TrashState = {
  readonly fates: Register<Fate>;
  /** The times of all destroy ops, earliest first. */
  readonly ends: readonly Hlc[];
  readonly wasRestored: boolean;
  /** The marks that `app.end` ops name. */
  readonly endMarks?: readonly string[];
  /** The copies of volumes that the destroy ops name. */
  readonly givenUp?: ReadonlySet<string>;
};

export const NEVER_DESTROYED: TrashState = { fates: [], ends: [], wasRestored: false };

/** Of concurrent writes, a destruction wins, because it can be undone. A purge loses, because it cannot. */
export function fateOf({ fates }: TrashState): Fate | undefined {
  const latest = (tag: Fate['tag']): Fate | undefined => fates.find(({ value }) => value.tag === tag)?.value;
  return latest('destroyed') ?? latest('restored') ?? latest('purged');
}
