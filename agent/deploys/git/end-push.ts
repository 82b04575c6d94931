import type { ChildProcess } from 'node:child_process';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { describeError } from './deploy-push.ts';

/** A push in progress. */
export type Upload = {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly git: ChildProcess;
};

/** Time for the last line to reach the client through the hook and git, before the connection closes. */
const LAST_LINE_MS = 2_000;

/**
 * Rejects a push that is still uploading. After the upload, the hook rejects it instead. Git writes nothing until it
 * has the whole pack, so this message starts the response.
 */
export function refuseUpload({ request, response, git }: Upload, ended: AbortSignal): void {
  if (request.complete) return;
  git.stdout?.unpipe(response).resume();
  response.end(`${fatal(` !     Push rejected, ${describeError(ended.reason)}`)}0000`);
  // Wait first: closing the connection while the client is sending would discard the response.
  const late = setTimeout(() => git.kill('SIGTERM'), LAST_LINE_MS);
  git.once('close', () => clearTimeout(late));
}

/**
 * Disconnects the client after the last line, while git continues. The connection is destroyed, because a git client
 * hangs on a response that ends cleanly in mid-protocol.
 */
export function hangUp({ response, git }: Upload): void {
  const late = setTimeout(() => response.destroy(), LAST_LINE_MS);
  git.once('close', () => clearTimeout(late));
}

/**
 * A fatal error packet, which git shows as `remote: TEXT`.
 * @see https://git-scm.com/docs/gitprotocol-pack (side-band-64k)
 */
function fatal(text: string): string {
  const line = `\x03${text}\n`;
  return `${(Buffer.byteLength(line) + 4).toString(16).padStart(4, '0')}${line}`;
}
