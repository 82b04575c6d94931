import type { ToldRecord } from './notify-types.ts';

/** Whether agents below `FORMAT_WITH_OUTCOMES` know nothing of the subject. */
export function isNewerSubject(subject: string): boolean {
  return /^(?:alarm|errors|release)\//.test(subject);
}

/**
 * An older sender closes every subject that it does not know, without a message and without counting its outage. If
 * that took effect, the alarm would be sent again at every look.
 */
export function isClosedUnknowingly({ subject, told }: ToldRecord): boolean {
  return isNewerSubject(subject) && !told.isOpen && told.title === null && told.outages === 0;
}
