/* The errors, digests and responses of https://github.com/opencontainers/distribution-spec/blob/main/spec.md */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { errorResource } from '../../../src/api/error.ts';
import { PlatformError, type ErrorCode } from '../../../src/errors.ts';
import type { BlobId, ProcessType } from '../../../src/ids.ts';
import { REPOSITORY_TYPE_PATTERN } from '../../../src/ledger/registry/registry-types.ts';
import { sendReply } from '../respond.ts';

const CODES = {
  BLOB_UNKNOWN: 'not_found',
  BLOB_UPLOAD_INVALID: 'range_not_satisfiable',
  BLOB_UPLOAD_UNKNOWN: 'not_found',
  DIGEST_INVALID: 'bad_request',
  MANIFEST_BLOB_UNKNOWN: 'bad_request',
  MANIFEST_INVALID: 'bad_request',
  MANIFEST_UNKNOWN: 'not_found',
  NAME_INVALID: 'bad_request',
  UNSUPPORTED: 'not_found',
} as const satisfies Record<string, ErrorCode>;

const GENERAL_CODES: Partial<Record<ErrorCode, string>> = {
  unauthorized: 'UNAUTHORIZED',
  forbidden: 'DENIED',
  conflict: 'DENIED',
  disk_full: 'DENIED',
  not_found: 'NAME_UNKNOWN',
  too_large: 'SIZE_INVALID',
  rate_limit: 'TOOMANYREQUESTS',
};

export const VERSION_HEADER = { 'Docker-Distribution-API-Version': 'registry/2.0' };
const LOGIN_HINT = 'Run `kith container:login`, or `docker login` with a token as the password';

export class RegistryError extends PlatformError {
  readonly ociCode: keyof typeof CODES;

  constructor(ociCode: keyof typeof CODES, message: string, hint: string) {
    super(CODES[ociCode], message, { hint, resource: 'image' });
    this.ociCode = ociCode;
  }
}

/** Docker reads `errors`, and the Heroku CLI reads the fields of Heroku's errors. */
export function sendRegistryError(
  message: IncomingMessage,
  response: ServerResponse,
  error: PlatformError,
): void {
  if (response.headersSent) return void response.destroy();
  const needsLogin = error.code === 'unauthorized';
  const code = error instanceof RegistryError ? error.ociCode : (GENERAL_CODES[error.code] ?? 'UNKNOWN');
  const hint = needsLogin ? LOGIN_HINT : error.hint;
  const text = hint === undefined ? error.message : `${error.message.replace(/\.$/, '')}. ${hint}`;
  sendReply(message, response, {
    // Docker retries a status from 500 up for minutes, and never shows its message.
    status: error.code === 'disk_full' ? 403 : error.status,
    body: { ...errorResource(error), errors: [{ code, message: text }] },
    headers: { ...VERSION_HEADER, ...(needsLogin ? { 'WWW-Authenticate': 'Basic realm="Kith"' } : {}) },
  });
}

export function sendEmpty(response: ServerResponse, status: number, headers: OutgoingHttpHeaders = {}): null {
  response.writeHead(status, status === 204 ? headers : { ...headers, 'Content-Length': 0 }).end();
  return null;
}

export function digestOf(id: BlobId): string {
  return `sha256:${id}`;
}

export function parseDigest(digest: string): BlobId {
  const hex = /^sha256:([0-9a-f]{64})$/.exec(digest)?.[1];
  if (hex !== undefined) return hex as BlobId;
  throw new RegistryError(
    'DIGEST_INVALID',
    `Invalid digest "${digest.slice(0, 140)}"`,
    'Expected "sha256:" followed by 64 hex digits',
  );
}

export function mustMatchDigest(found: string, wanted: BlobId): void {
  if (found === wanted) return;
  throw new RegistryError(
    'DIGEST_INVALID',
    `The upload has the digest sha256:${found}, not ${digestOf(wanted)}`,
    'Push again',
  );
}

export function parseType(type: string): ProcessType {
  if (REPOSITORY_TYPE_PATTERN.test(type)) return type as ProcessType;
  throw new RegistryError(
    'NAME_INVALID',
    `"${type.slice(0, 140)}" is not a valid process type for an image`,
    'Use lower-case letters and digits, separated by dashes or underscores',
  );
}
