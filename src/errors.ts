/**
 * Every error code that users and clients can see, with its HTTP status and Heroku error `id`. Codes are stable;
 * messages may change.
 */
export const ERROR_CODES = {
  bad_request: { status: 400, id: 'bad_request' },
  unauthorized: { status: 401, id: 'unauthorized' },
  forbidden: { status: 403, id: 'forbidden' },
  not_found: { status: 404, id: 'not_found' },
  not_acceptable: { status: 406, id: 'not_acceptable' },
  conflict: { status: 409, id: 'conflict' },
  gone: { status: 410, id: 'gone' },
  precondition_failed: { status: 412, id: 'precondition_failed' },
  too_large: { status: 413, id: 'too_large' },
  range_not_satisfiable: { status: 416, id: 'requested_range_not_satisfiable' },
  multiple_matches: { status: 422, id: 'multiple_matches' },
  confirmation_required: { status: 423, id: 'confirmation_required' },
  invalid_params: { status: 422, id: 'invalid_params' },
  rate_limit: { status: 429, id: 'rate_limit' },
  no_capacity: { status: 503, id: 'no_capacity' },
  disk_full: { status: 507, id: 'disk_full' },
  build_failed: { status: 422, id: 'build_failed' },
  setup_failed: { status: 422, id: 'setup_failed' },
  bad_op: { status: 400, id: 'bad_op' },
  bad_invite: { status: 403, id: 'bad_invite' },
  unavailable: { status: 503, id: 'unavailable' },
  restarting: { status: 503, id: 'restarting' },
  timeout: { status: 504, id: 'timeout' },
  internal: { status: 500, id: 'internal_server_error' },
} as const;

export type ErrorCode = keyof typeof ERROR_CODES;

/** An error as sent to peers and clients. Contains no stack trace or secrets. */
export type ErrorRecord = {
  readonly code: ErrorCode;
  readonly message: string;
  readonly hint?: string;
  /** Heroku's `resource` on 404s: `app`, `release`, `domain`… */
  readonly resource?: string;
};

export type PlatformErrorOptions = {
  hint?: string | undefined;
  resource?: string | undefined;
  missing?: string | undefined;
  cause?: unknown;
};

/** An expected error that callers may handle. The message states what failed, with names in quotes, and then why. */
export class PlatformError extends Error {
  readonly code: ErrorCode;
  readonly hint: string | undefined;
  readonly resource: string | undefined;
  /** The name of a missing app or project. */
  readonly missing: string | undefined;

  constructor(code: ErrorCode, message: string, options: PlatformErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'PlatformError';
    this.code = code;
    this.hint = options.hint;
    this.resource = options.resource;
    this.missing = options.missing;
  }

  get status(): number {
    return ERROR_CODES[this.code].status;
  }

  toRecord(): ErrorRecord {
    return {
      code: this.code,
      message: this.message,
      ...(this.hint === undefined ? {} : { hint: this.hint }),
      ...(this.resource === undefined ? {} : { resource: this.resource }),
    };
  }

  static fromRecord(record: ErrorRecord): PlatformError {
    return new PlatformError(record.code, record.message, { hint: record.hint, resource: record.resource });
  }
}

/** A 404. Heroku's clients read `resource` to tell what kind of thing is missing. */
export function notFound(resource: string, message: string, hint?: string): PlatformError {
  return new PlatformError('not_found', message, { resource, hint });
}

/** The text of anything that was thrown. */
export function messageOf(error: unknown): string {
  // A host with several addresses fails with one error for each, and no message.
  if (error instanceof AggregateError && error.message === '') return messageOf(error.errors[0]);
  // If work and its clean-up both fail, `using` hides the cause. Not every browser has the class SuppressedError.
  if (error instanceof Error && 'suppressed' in error) return messageOf(error.suppressed);
  return error instanceof Error ? error.message : String(error);
}

/** The message and the next step in one line, for places that have no field for a hint. */
export function explain(error: unknown): string {
  const hint = error instanceof PlatformError ? error.hint : undefined;
  return hint === undefined || hint === '' ? messageOf(error) : `${messageOf(error)}. ${hint}`;
}

/** For streams and callbacks, which accept only an `Error`. */
export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
