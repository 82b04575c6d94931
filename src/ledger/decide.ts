import { PlatformError } from '../errors.ts';
import type { OpId } from '../ids.ts';
import { mustNotEndInLockedApp } from './access/admins-only.ts';
import type { CommandEntry } from './area.ts';
import { COMMANDS } from './areas.ts';
import type { AuthorLogs } from './author-logs.ts';
import { digest } from './codec.ts';
import type { Command, CommandContext, Decision } from './command.ts';
import { withActor } from './events/actor.ts';
import { requestKey } from './fold-batch.ts';
import type { Fold } from './fold-state.ts';
import { readBody } from './op-body.ts';
import type { OpDraft } from './op.ts';
import { requestStamp } from './request-stamp.ts';

/** Longer Request-Ids are replaced by their hash. */
const REQUEST_LENGTH_MAX = 200;

/**
 * Validates a command against this peer's state and returns drafts for `appendDrafts`. A draft's parents are the ops
 * that it replaces; drafts refer to each other with `draftRef`. Rejections are returned, not thrown, and follow
 * Heroku's wording. There is no clock here, so the caller must check whether an invite has expired.
 */
export function decide(fold: Fold, logs: AuthorLogs, command: Command, context: CommandContext): Decision {
  try {
    const { request, user } = context;
    const isLong = request !== null && request.length > REQUEST_LENGTH_MAX;
    const by = { user, request: isLong ? digest(request) : request };
    const repeats = repeatedWrite(fold, command, by);
    if (repeats !== null) return { ok: true, drafts: [], repeats };
    const stamp = by.request === null ? null : requestStamp(by.request, by.user, command);
    const written = stamp === null ? undefined : fold.state.writes.get(stamp);
    if (written !== undefined) return { ok: true, drafts: [], repeats: written };
    mustNotEndInLockedApp(fold.view, command, by);
    const { decide: draftsFor } = COMMANDS[command.type] as CommandEntry<Command>;
    const drafts = draftsFor(fold, command, by, logs);
    for (const draft of drafts) mustBeReadable(draft);
    return { ok: true, drafts: withActor(stamped(drafts, stamp), context), repeats: null };
  } catch (error) {
    if (error instanceof PlatformError) return { ok: false, error: error.toRecord() };
    throw error;
  }
}

/** Stamping the first draft is enough, because all drafts are written together. */
function stamped(drafts: readonly OpDraft[], stamp: string | null): readonly OpDraft[] {
  return stamp === null ? drafts : drafts.map((draft, i) => (i === 0 ? { ...draft, stamp } : draft));
}

/** The op written by an earlier attempt of the same request, on any peer. */
function repeatedWrite({ state }: Fold, command: Command, { request }: CommandContext): OpId | null {
  if (request === null) return null;
  switch (command.type) {
    case 'app.create':
      return state.writes.get(requestKey(request, command.type)) ?? null;
    case 'config.patch':
      return state.writes.get(requestKey(request, `${command.app}/config`)) ?? null;
    case 'release.deploy':
      return state.writes.get(requestKey(request, `${command.app}/deploy`)) ?? null;
    case 'release.rollback':
      return state.writes.get(requestKey(request, `${command.app}/rollback`)) ?? null;
    default:
      return null; // Other commands are deduplicated by their stamps.
  }
}

/** Rejects a draft that every peer would quarantine. */
function mustBeReadable({ body }: OpDraft): void {
  const { kind, ...rest } = body;
  const reading = readBody({ kind, body: rest });
  if (reading.tag === 'flawed') {
    throw new PlatformError('invalid_params', `Cannot write this change: ${reading.reason}`);
  }
}
