import type { RestorePointResource, TagNews } from './update.ts';

export const TAG_WORDS: Readonly<Record<TagNews['status'], string>> = {
  current: 'up to date',
  available: 'update available',
  held: 'update held back',
  pinned: 'pinned to a digest',
  unknown: 'not checked',
  failed: 'check failed',
};

const REASONS = {
  manual: 'Backup',
  update: 'Before an update',
  return: 'Before going back',
  retry: 'Before another attempt',
};
const OUTCOMES = { succeeded: '', open: ', which has not finished', failed: ', which failed' };

export function describePoint({ reason, outcome }: Pick<RestorePointResource, 'reason' | 'outcome'>): string {
  return REASONS[reason] + OUTCOMES[outcome];
}
