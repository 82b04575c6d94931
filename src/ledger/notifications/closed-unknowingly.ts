import type { ToldRecord } from './notify-types.ts';

/**
 * A rule for stored ops. A sender below format 11 closed the subjects that it did not know, without a message and
 * without counting their outage. Such a record has no effect.
 */
export function isClosedUnknowingly({ subject, told }: ToldRecord): boolean {
  return (
    /^(?:alarm|errors|release)\//.test(subject) && !told.isOpen && told.title === null && told.outages === 0
  );
}
