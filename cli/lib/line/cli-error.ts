export type CliErrorOptions = {
  hint?: string | undefined;
  missing?: string | undefined;
  exit?: number;
  cause?: unknown;
};

/** An error to show to the user, with the process's exit status. */
export class CliError extends Error {
  readonly hint: string | undefined;
  /** The name of an app or a project that was not found. */
  readonly missing: string | undefined;
  readonly exit: number;

  constructor(message: string, options: CliErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'CliError';
    this.hint = options.hint;
    this.missing = options.missing;
    this.exit = options.exit ?? 1;
  }
}

/** The command line is invalid. */
export class UsageError extends CliError {
  constructor(message: string, hint?: string) {
    super(message, { hint, exit: 2 });
  }
}

export class UnknownFlagError extends UsageError {}

export class ExtraArgumentError extends UsageError {}

/** The command needs an app, and nothing names one. */
export class NoAppError extends UsageError {}

export class UnknownCommandError extends CliError {
  constructor(name: string, hint: string) {
    super(`${name.trim() === '' ? `"${name}"` : name} is not a kith command`, { hint, exit: 127 });
  }
}

/** The peer could not be reached. Another peer may still work. */
export class UnreachableError extends CliError {}

/** The peer returned an error. Exits with status 2, like Heroku's CLI. */
export class ApiError extends CliError {
  readonly status: number;
  readonly id: string;

  constructor(status: number, id: string, message: string, hint: string | undefined, missing?: string) {
    super(message, { hint, missing, exit: 2 });
    this.status = status;
    this.id = id;
  }
}
