import { z } from 'zod';
import { foreignText } from '../../api/sites/base-part.ts';
import type { LinkPart } from '../../interfaces/site-links.ts';

const STEPS_MAX = 100;
/** These limits keep the part to a third of what a report may hold. */
const NOTES_MAX = 30;
const NOTE_LENGTH_MAX = 300;

export const reportedStep = z.object({
  id: z.string().regex(/^[a-z][\w-]{0,39}(?::[\w.:/@+-]{1,160})?$/),
  // A newer site may know more states.
  state: z
    .enum(['pending', 'manual', 'blocked', 'queued', 'applying', 'failed', 'declined'])
    .catch('blocked'),
  note: foreignText(NOTE_LENGTH_MAX).nullish(),
});

export type ReportedStep = z.infer<typeof reportedStep>;

/** The steps that would finish a site's upgrade. The office has their texts, and takes no command from a site. */
export const STEPS_PART: LinkPart<null, readonly ReportedStep[]> = {
  name: 'steps',
  purposes: ['apps'],
  order: z.null(),
  report: z.array(reportedStep).max(STEPS_MAX),
};

export function reportSteps(steps: readonly ReportedStep[]): readonly ReportedStep[] {
  return steps.slice(0, STEPS_MAX).map(({ id, state, note }, at) => {
    if (note == null || at >= NOTES_MAX || state === 'manual' || state === 'declined') return { id, state };
    return {
      id,
      state,
      note: note.length < NOTE_LENGTH_MAX ? note : `${note.slice(0, NOTE_LENGTH_MAX - 1)}…`,
    };
  });
}
