import { pino } from 'pino';
import { Chores } from '../../agent/lib/chores/chores.ts';

type Parts = ConstructorParameters<typeof Chores>[0];

/** The real runner, for a part that is tested without an agent. */
export function testChores(parts: Partial<Parts> = {}): Chores {
  return new Chores({
    log: pino({ level: 'silent' }),
    setbacks: { failed: () => {}, succeeded: () => {} },
    closing: new AbortController().signal,
    ...parts,
  });
}
