import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AddonId } from '../../../src/ids.ts';
import { findAddonById } from '../../../src/ledger/addons/attachments.ts';
import { parseLogplex } from '../../../src/monitoring/logs/logplex.ts';
import { logInputEndpoints } from '../../../src/api/endpoints/log-input.ts';
import { mayInputLogs } from '../../data/lib/log-input.ts';
import { accepted } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { readBody } from '../body.ts';
import { route } from '../router.ts';

export const logInputRoutes = [route(logInputEndpoints.input, input)];

const LINES_MAX = 1_500;

/** Appends lines to the owning app's log on this peer, as `app[SERVICE]`. They are stamped with the current time. */
async function input(request: ApiRequest): Promise<Reply<{ readonly lines: number }>> {
  const { localPeer, logs } = request.api;
  const id = request.param('addon') as AddonId;
  const addon = findAddonById(request.view(), id);
  if (addon === null || addon.state === 'deprovisioned') {
    throw notFound('add_on', "Couldn't find that add on.");
  }
  if (!mayInputLogs(localPeer, id, request.message.headers.authorization)) {
    throw new PlatformError('unauthorized', 'There were no credentials in your `Authorization` header.', {
      hint: "Post to the add-on's complete log_input_url. It changes when a host is removed; get the current one with `GET /addons/UUID`",
    });
  }
  const messages = parseLogplex(await readBody(request.message));
  if (messages === null || messages.length > LINES_MAX) {
    throw new PlatformError('bad_request', 'The request body is not valid application/logplex-1', {
      hint: `Send at most ${LINES_MAX} RFC 5424 frames, each prefixed with its length in bytes`,
    });
  }
  for (const { text } of messages) {
    logs.append({ app: addon.app, source: 'app', process: addon.service, text });
  }
  return accepted({ lines: messages.length });
}
