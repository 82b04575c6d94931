import type { ErrorRecord } from '../errors.ts';
import type { OpId } from '../ids.ts';
import type { Areas } from './area-types.ts';
import type { OpDraft } from './op.ts';
import type { UserEmail } from './values.ts';

/** A request to write to the ledger. The caller seals secret values and supplies any random ids. */
export type Command = Areas[keyof Areas]['command'];

export type CommandOf<Type extends Command['type']> = Extract<Command, { type: Type }>;

/** The requesting user, and the request id that makes retries idempotent. */
export type CommandContext = {
  readonly user: UserEmail;
  readonly request: string | null;
  /** Shared by all writes of one thing that the user did, such as an install. */
  readonly act?: string | undefined;
};

/** The result of `decide`: an error, or the ops to append (none if the write already exists or changes nothing). */
export type Decision =
  | {
      readonly ok: true;
      readonly drafts: readonly OpDraft[];
      /** For a retried request, the op written by the earlier attempt. */ readonly repeats: OpId | null;
    }
  | { readonly ok: false; readonly error: ErrorRecord };

/** The response to a command: an error, or the ids of the resulting ops, for looking up the result in the view. */
export type CommandResult =
  | { readonly ok: true; readonly ops: readonly OpId[] }
  | { readonly ok: false; readonly error: ErrorRecord };
