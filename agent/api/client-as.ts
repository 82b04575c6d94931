import { randomUUID } from 'node:crypto';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { authorize, type Caller } from '../../src/api/access.ts';
import type { ApiClient } from '../../src/api/client.ts';
import type { Method } from '../../src/api/endpoint.ts';
import { noSuchEndpoint } from '../../src/api/not-offered.ts';
import { ApiRequest, type Api } from './api.ts';
import type { Reply } from './reply.ts';
import { Router, type Route } from './router.ts';

/**
 * Lets background work call the API's handlers for a user, with the checks of any request.
 * @param callerNow is asked for each call, because a role may end during the work
 */
export function clientAs(
  api: Api,
  routes: readonly Route[],
  baseUrl: string,
  callerNow: () => Caller,
): ApiClient {
  const router = new Router(routes);
  const act = randomUUID();
  const send = async (method: Method, path: string, body: unknown, range?: string): Promise<Reply | null> => {
    const match = router.match(method, path);
    if (match === null) throw noSuchEndpoint(method, path);
    const { route, params } = match;
    const caller = callerNow();
    authorize(api.localPeer.view(), caller, route.endpoint, params);
    // Handlers read headers and add warnings. The socket is never connected.
    const message = Object.assign(new IncomingMessage(new Socket()), { method, url: path });
    message.headers = { 'user-agent': 'kith-cli', range };
    const request = new ApiRequest({
      api,
      context: { user: caller.user, request: null, act },
      caller,
      body: route.endpoint.body === null ? null : Buffer.from(JSON.stringify(body ?? {})),
      message,
      response: new ServerResponse(message),
      params,
      baseUrl,
    });
    return route.handle(request);
  };
  const get = async (path: string, range?: string): Promise<unknown> => {
    const reply = await send('GET', path, null, range);
    const next = reply?.headers?.['Next-Range'];
    return next === undefined ? reply?.body : [reply?.body, await get(path, next)].flat();
  };
  const write =
    (method: Method) =>
    async (path: string, body: unknown): Promise<unknown> => {
      const reply = await send(method, path, body);
      // The routers of the near hosts must know a rule before a dyno answers.
      await api.share?.('all');
      return reply?.body;
    };
  return {
    get: (path: string) => get(path),
    post: write('POST'),
    put: write('PUT'),
    patch: write('PATCH'),
    delete: write('DELETE'),
  } as unknown as ApiClient;
}
