import type { DutyKind } from '../ledger/area-types.ts';

/** Work that a host does for itself, or on behalf of a duty elsewhere. */
export const CHORE_KINDS = [
  'channel',
  'collect',
  'entrance',
  'folder',
  'order',
  'page',
  'port',
  'provision',
  'prune',
  'reaction',
  'restore',
  'router',
  'stack',
  'task',
  'volume',
] as const;

/** Something that an agent does unattended. Every `Duty` is one. */
export type Work = { readonly kind: DutyKind | (typeof CHORE_KINDS)[number]; readonly key: string };

/**
 * Where workers report failures that the ledger does not record. Those that last reach the doctor and the channels.
 * Only `succeeded` clears a failure, so call it for cancelled work too.
 */
export type Setbacks = {
  /**
   * @param cause an error, or a text without secrets
   * @param isFinal no retry follows soon, so the failure counts at once
   */
  failed(work: Work, cause: unknown, isFinal?: boolean): void;
  succeeded(work: Work): void;
  /** Says that work is due. If it is a task that the previous agent left failing, keeps and returns the cause. */
  resumed?(work: Work): string | null;
};
