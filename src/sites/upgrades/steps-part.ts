import { z } from 'zod';
import { foreignText } from '../../api/sites/base-part.ts';
import type { LinkPart } from '../../interfaces/site-links.ts';

const STEPS_MAX = 100;
/** These limits keep the part well within what a report may hold. */
const NOTES_MAX = 20;
const NOTE_LENGTH_MAX = 600;

export const reportedStep = z.object({
  // An id can hold a host's name, and hints put it into commands.
  id: foreignText(200).transform((id) => id.replace(/[^\p{L}\w.:-]/gu, '_')),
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
  const noted = steps.filter(({ state, note }) => note != null && state !== 'manual').slice(0, NOTES_MAX);
  return steps.slice(0, STEPS_MAX).map((step) => {
    const { id, state, note } = step;
    if (note == null || !noted.includes(step)) return { id, state };
    return {
      id,
      state,
      note: note.length < NOTE_LENGTH_MAX ? note : `${note.slice(0, NOTE_LENGTH_MAX - 1)}…`,
    };
  });
}
