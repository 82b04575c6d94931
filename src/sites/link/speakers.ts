import type { Speaker } from './messages.ts';
import { digest } from '../../ledger/codec.ts';

const MARK_LENGTH = 12;

export function speakerOf(cluster: string | null | undefined, peer: string, run: string): Speaker {
  const mark = (id: string): string => digest(id).slice(0, MARK_LENGTH);
  return { cluster: mark(cluster ?? ''), peer: mark(peer), run: mark(run) };
}

/** Whether one peer runs twice among agents that are all alive. The halves of a split site have different peers. */
export function hasTwins(speakers: readonly Speaker[]): boolean {
  return speakers.some((a) => speakers.some((b) => a.peer === b.peer && a.run !== b.run));
}

/** What the office says about a site that runs twice. */
export function twinText(name: string): { readonly what: string; readonly hint: string } {
  return {
    what: `Two boxes of the site "${name}" have the same identity`,
    hint: 'Until the copy is off, the office sends the site no commands and takes no backups. To use the copy for another site, run `sudo kith service:remove --delete-data` on it, and install it with an invite from `kith sites:add NEW-NAME`',
  };
}
