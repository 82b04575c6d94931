import { z } from 'zod';
import type { LinkPart } from '../../interfaces/site-links.ts';
import { text } from '../../ledger/body-fields.ts';
import { REASON_LENGTH_MAX } from '../../ledger/rollouts/rollout-types.ts';
import { offeredStacks } from '../files/shipment.ts';

const order = z.object({
  /** The stacks that the office keeps up to date, even while it has no edition for this site. */
  keys: z.array(text(32)),
  wanted: z.object({ edition: text(100), images: offeredStacks }).nullable(),
});

const report = z.object({
  edition: text(100).nullable(),
  /** `unused`: the site uses none of the office's stacks. `waiting`: it has the images, but some apps have yet to restart. */
  state: z.enum(['unused', 'preparing', 'waiting', 'held', 'live']),
  /** The apps that wait or are held back. */
  apps: text(REASON_LENGTH_MAX).nullable(),
});

export type StackOrderPart = z.infer<typeof order>;
export type StackReport = z.infer<typeof report>;

export const STACK_PART: LinkPart<StackOrderPart, StackReport> = {
  name: 'stack',
  purposes: ['apps'],
  order,
  report,
};
