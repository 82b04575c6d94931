import type { OneOffFact } from '../../facts.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';

/** Whether a one-off dyno is a job or a release command. Any other is a user's command. */
export function endsByItself({ isJob, name }: OneOffFact): boolean {
  return isJob === true || name.startsWith(`${RELEASE_TYPE}.`);
}
