import type { DynoLife } from '../../src/dynos/life/types.ts';
import type { AdoptedDyno } from '../../src/peer/create.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import type { FoundDyno } from '../../src/interfaces/runtime.ts';

type Later = 'layers' | 'format' | 'volumes' | 'listens';

/** The stored form. `launchedAt` is in wall-clock ms. Labels written by older agents lack the optional fields. */
type Kept = Pick<DynoLife, 'claimedAt' | 'crashes' | 'token' | 'trial'> & {
  readonly slot: Omit<WantedSlot, Later> & Partial<Pick<WantedSlot, Later>>;
  readonly launchedAt?: number;
};

/** Labels that the runtime stores with a formation dyno so that the next agent can adopt it. */
export function labelsOf(life: DynoLife): Record<string, string> {
  const { slot, claimedAt, crashes, launchedAt } = life;
  const kept: Kept = {
    slot,
    claimedAt,
    crashes,
    launchedAt: launchedAt.wall,
    trial: life.trial,
    ...tokenOf(life),
  };
  return { kind: 'formation', life: JSON.stringify(kept) };
}

/** Restores a formation dyno from its labels. Returns null for a one-off dyno. */
export function adoptedFrom(found: FoundDyno): AdoptedDyno | null {
  if (found.labels['kind'] !== 'formation') return null;
  const kept = JSON.parse(found.labels['life'] ?? 'null') as Kept;
  const { claimedAt, crashes, launchedAt = null } = kept;
  // Older agents had no layers, images or volumes, and gave ports only to web dynos.
  const slot: WantedSlot = {
    ...kept.slot,
    layers: kept.slot.layers ?? [],
    format: kept.slot.format ?? 'slug',
    volumes: kept.slot.volumes ?? [],
    listens: kept.slot.listens ?? kept.slot.type === 'web',
  };
  const { dyno, address, listening, exited } = found;
  return {
    dyno,
    slot,
    claimedAt,
    crashes,
    launchedAt,
    address,
    listening,
    exited,
    trial: kept.trial,
    ...tokenOf(kept),
  };
}

function tokenOf({ token }: Pick<DynoLife, 'token'>): Pick<DynoLife, 'token'> {
  return token === undefined ? {} : { token };
}
