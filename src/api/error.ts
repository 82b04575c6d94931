import { ERROR_CODES, type PlatformError } from '../errors.ts';

/** The body of every error response. `missing` and `hint` are Kith's own, which Heroku's clients ignore. */
export type ErrorResource = {
  readonly id: string;
  readonly message: string;
  readonly resource?: string;
  /** The name that was asked for, if an app or a project is not found. */
  readonly missing?: string;
  readonly hint?: string;
};

export function errorResource(error: PlatformError): ErrorResource {
  return {
    id: ERROR_CODES[error.code].id,
    message: error.message,
    ...(error.resource === undefined ? {} : { resource: error.resource }),
    ...(error.missing === undefined ? {} : { missing: error.missing }),
    ...(error.hint === undefined ? {} : { hint: error.hint }),
  };
}
