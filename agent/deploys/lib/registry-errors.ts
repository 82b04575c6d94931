import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import type { Got } from '../../../outside/get-url.ts';
import { readAtMost } from '../../../outside/send.ts';
import { certificateProblem } from '../../../outside/trusted-context.ts';
import { PlatformError } from '../../../src/errors.ts';
import { JSON_BYTES_MAX } from '../../../src/lib/images/manifest.ts';
import { MissingImage } from '../../../src/deploys/images/missing-image.ts';
import type { RegistryWay } from '../../../src/interfaces/images.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';

const errorBody = z.object({ errors: z.array(z.object({ message: z.string() })) });

/** Explains an error response. Its status is not passed on, or the CLI would take a 401 for its own. */
export async function refusal(
  { host, login }: RegistryWay,
  what: string,
  { status, body }: Got,
): Promise<PlatformError> {
  const said = await readSmall(body)
    .then((bytes) => errorBody.parse(JSON.parse(bytes.toString())).errors[0]?.message)
    .catch(() => undefined);
  const detail = said === undefined ? `HTTP ${status}` : `HTTP ${status}: ${plainLine(said, 300)}`;
  const fail = (found: string, hint: string): PlatformError =>
    new PlatformError('invalid_params', `The registry "${host}" ${found} (${detail})`, { hint });
  const logIn = `kith registries:add ${host} --username NAME`;
  if (status === 404)
    return new MissingImage('invalid_params', `The registry "${host}" does not have ${what} (${detail})`, {
      hint: 'Check the spelling',
    });
  if (status === 429)
    return fail('is limiting requests', `Try again later${login === null ? `, or log in: ${logIn}` : ''}`);
  if (status !== 401 && status !== 403) return fail(`failed to send ${what}`, 'Try again later');
  return login === null
    ? fail(`denied access to ${what}`, `Check the spelling. If it is private, log in: ${logIn}`)
    : fail(
        `denied "${login.username}" access to ${what}`,
        `Check the spelling and the password. To log in again: ${logIn}`,
      );
}

/**
 * Explains a failed connection. The code is `unavailable` if another attempt may help.
 * @param hasAnswered the server responded earlier, so its address is right and it may be restarting
 */
export function connectionError({ host }: RegistryWay, cause: unknown, hasAnswered: boolean): PlatformError {
  if (cause instanceof PlatformError) return cause;
  const failed = `Cannot connect to the registry "${host}"`;
  const problem = certificateProblem(cause);
  if (problem !== null) {
    return new PlatformError('invalid_params', `${failed}: ${problem}`, {
      hint: `To trust a private CA: kith registries:add ${host} --ca FILE`,
    });
  }
  const { code = '', message } = cause as NodeJS.ErrnoException;
  if (/^(?:EPROTO|ERR_SSL_)/.test(code)) {
    return new PlatformError('invalid_params', `${failed}: the TLS handshake failed`, {
      hint: `If it has no HTTPS: kith registries:add ${host} --plain-http`,
    });
  }
  const isLasting = !hasAnswered && (code === 'ENOTFOUND' || code === 'ECONNREFUSED');
  return new PlatformError(
    isLasting ? 'invalid_params' : 'unavailable',
    `${failed}: ${plainLine(message || code, 200)}`,
    {
      hint: "Check the registry's address and this host's network",
      cause,
    },
  );
}

/** Reads a response that should be a small JSON document. */
export async function readSmall(body: IncomingMessage): Promise<Buffer> {
  const bytes = await readAtMost(body, JSON_BYTES_MAX);
  if (bytes === null) throw new PlatformError('too_large', "The registry's response exceeded 4 MiB");
  return bytes;
}
