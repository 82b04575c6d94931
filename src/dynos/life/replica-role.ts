import type { ReplicaFact } from '../../lib/reports/replica.ts';
import { log, stay, type LifeStep } from './life-step.ts';
import type { DynoLife } from './types.ts';

/** Notes the state of the dyno's server, and numbers the dyno by its role. Null: its volume has no roles any more. */
export function withReplica(life: DynoLife, replica: ReplicaFact | null): LifeStep {
  const { replica: _before, ...bare } = life;
  if (replica === null) return stay(bare);
  const { slot } = life;
  const index = replica.role === 'primary' ? 1 : 2;
  const text = `Now the ${replica.role}. This dyno was ${slot.type}.${slot.index}`;
  const seat: DynoLife['slot'] =
    index === slot.index && slot.isSeat ? slot : { ...slot, index, isSeat: true };
  return stay({ ...bare, replica, slot: seat }, index === slot.index ? [] : [log(text)]);
}
