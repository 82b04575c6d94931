import type { ReplicaFact } from '../../lib/reports/replica.ts';
import type { Step } from '../../step.ts';
import type { DynoEffect, DynoLife } from './types.ts';

/** Notes the state of the dyno's server, and numbers the dyno by its role. Null: its volume has no roles any more. */
export function withReplica(life: DynoLife, replica: ReplicaFact | null): Step<DynoLife, DynoEffect> {
  const { replica: _before, ...bare } = life;
  if (replica === null) return { state: bare, effects: [] };
  const { slot } = life;
  const index = replica.role === 'primary' ? 1 : 2;
  const text = `Now the ${replica.role}. This dyno was ${slot.type}.${slot.index}`;
  return {
    state: {
      ...bare,
      replica,
      slot: index === slot.index && slot.isSeat ? slot : { ...slot, index, isSeat: true },
    },
    effects: index === slot.index ? [] : [{ tag: 'log', text }],
  };
}
