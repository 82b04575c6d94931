import type { OneOffFact } from '../../src/facts.ts';
import type { FoundDyno } from '../../src/interfaces/runtime.ts';
import type { VolumeId } from '../../src/ids.ts';
import type { Mount } from '../../src/leases/volume-lease.ts';

/** State stored in a one-off dyno's labels, so that a restarted agent can adopt the dyno. */
export type OneOffMemory = {
  readonly fact: OneOffFact;
  /** Deadline in wall-clock ms; null if the labels have none. */
  readonly endsAt: number | null;
  /** Whether the dyno was started for an attached client. */
  readonly isAttached: boolean;
  readonly mounts: readonly Mount[];
};

export function oneOffLabels({ fact, endsAt, isAttached, mounts }: OneOffMemory): Record<string, string> {
  return {
    kind: 'one-off',
    fact: JSON.stringify(fact),
    endsAt: String(endsAt ?? ''),
    attached: isAttached ? 'yes' : 'no',
    volumes: mounts.map(({ volume }) => volume).join(','),
    mounts: JSON.stringify(mounts, ['volume', 'copy', 'isLeased', 'isGuarded']),
  };
}

/** Null if the dyno is not a one-off. */
export function readOneOffLabels({ labels }: Pick<FoundDyno, 'labels'>): OneOffMemory | null {
  if (labels['kind'] !== 'one-off') return null;
  const { fact = 'null', endsAt, attached, volumes = '', mounts } = labels;
  // Older agents recorded only the ids.
  const ids = volumes.split(',').filter((volume) => volume !== '') as VolumeId[];
  return {
    fact: JSON.parse(fact) as OneOffFact,
    endsAt: endsAt === undefined || endsAt === '' ? null : Number(endsAt),
    isAttached: attached === 'yes',
    mounts:
      mounts === undefined ? ids.map((volume) => ({ volume, copy: '' })) : (JSON.parse(mounts) as Mount[]),
  };
}
