import type { OneOffFact } from '../../../src/facts.ts';
import type { FoundDyno } from '../../../src/interfaces/runtime.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { Mount } from '../../../src/dynos/leases/volume-lease.ts';

/** State stored in a one-off dyno's labels, so that a restarted agent can adopt the dyno. */
export type OneOffMemory = {
  readonly fact: OneOffFact;
  /** Deadline in wall-clock ms; null if the labels have none. */
  readonly endsAt: number | null;
  /** Whether the dyno was started for an attached client. */
  readonly isAttached: boolean;
  readonly mounts: readonly Mount[];
  /** The ledger's time of the app's last restore before the start, or 0. */
  readonly restoredAt: number;
};

export function oneOffLabels(memory: OneOffMemory): Record<string, string> {
  const { fact, endsAt, isAttached, mounts, restoredAt } = memory;
  return {
    kind: 'one-off',
    fact: JSON.stringify(fact),
    endsAt: String(endsAt ?? ''),
    restoredAt: String(restoredAt),
    attached: isAttached ? 'yes' : 'no',
    volumes: mounts.map(({ volume }) => volume).join(','),
    mounts: JSON.stringify(mounts, ['volume', 'copy', 'isLeased', 'isGuarded']),
  };
}

/** Null if the dyno is not a one-off. */
export function readOneOffLabels({ labels }: Pick<FoundDyno, 'labels'>): OneOffMemory | null {
  if (labels['kind'] !== 'one-off') return null;
  const fact = JSON.parse(labels['fact'] ?? 'null') as OneOffFact;
  const { endsAt, attached, volumes = '', mounts } = labels;
  // Older agents recorded only the ids.
  const ids = volumes.split(',').filter((volume) => volume !== '') as VolumeId[];
  return {
    fact,
    endsAt: endsAt === undefined || endsAt === '' ? null : Number(endsAt),
    restoredAt: Number(labels['restoredAt'] ?? fact.since),
    isAttached: attached === 'yes',
    mounts:
      mounts === undefined ? ids.map((volume) => ({ volume, copy: '' })) : (JSON.parse(mounts) as Mount[]),
  };
}
