import { ERROR_CODES, type PlatformError } from '../errors.ts';

/** The body of every error response. `hint` is a Kith extension, which Heroku's clients ignore. */
export type ErrorResource = {
  readonly id: string;
  readonly message: string;
  readonly resource?: string;
  readonly hint?: string;
};

export function errorResource(error: PlatformError): ErrorResource {
  return {
    id: ERROR_CODES[error.code].id,
    message: error.message,
    ...(error.resource === undefined ? {} : { resource: error.resource }),
    ...(error.hint === undefined ? {} : { hint: error.hint }),
  };
}
