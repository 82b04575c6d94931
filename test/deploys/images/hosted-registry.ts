import { once } from 'node:events';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { certificateFor } from '../../helpers/certificates.ts';
import { digestOf, type TestImage } from '../../helpers/images.ts';

export const LOGIN = { username: 'ann', password: 'päss:word' };
const BASIC = `Basic ${Buffer.from(`${LOGIN.username}:${LOGIN.password}`).toString('base64')}`;

/** A private registry that behaves like the large hosted ones: tokens that expire, and blobs on a CDN. */
export class HostedRegistry extends DisposableStack {
  host = '';
  ca = '';
  image: TestImage | null = null;
  usesBasic = false;
  readonly requests: IncomingMessage[] = [];
  /** Each takes over one request whose path matches. */
  readonly faults: { readonly path: RegExp; readonly respond: RequestListener }[] = [];
  #cdn = '';
  /** Each works once. */
  readonly #tokens = new Set<string>();

  async start(): Promise<this> {
    const { cert, key, ca } = await certificateFor('localhost');
    const listen = async (): Promise<string> => {
      const server = createServer({ cert, key }, (request, response) => this.#handle(request, response));
      this.defer(() => server.close().closeAllConnections());
      await once(server.listen(0, '127.0.0.1'), 'listening');
      return `localhost:${(server.address() as AddressInfo).port}`;
    };
    [this.host, this.#cdn, this.ca] = [await listen(), await listen(), ca];
    return this;
  }

  #handle(request: IncomingMessage, response: ServerResponse): void {
    const { url = '', headers } = request;
    this.requests.push(request);
    const fault = this.faults.findIndex(({ path }) => path.test(url));
    if (fault !== -1) return this.faults.splice(fault, 1)[0]?.respond(request, response);
    const { status = 200, body, ...rest } = this.#answer(url, headers);
    response.writeHead(Number(status), rest as Record<string, string>).end(body);
  }

  #answer(url: string, { authorization = '', range }: IncomingMessage['headers']): Record<string, unknown> {
    const { manifest = Buffer.alloc(0), config = manifest, layers = [] } = this.image ?? {};
    if (url.startsWith('/cdn/')) {
      const blob = [config, ...layers].find((bytes) => url.endsWith(digestOf(bytes)));
      return range === undefined
        ? { body: blob }
        : { status: 206, body: blob?.subarray(Number(/\d+/.exec(range))) };
    }
    if (url.startsWith('/token')) {
      const token = String(this.requests.length);
      this.#tokens.add(`Bearer ${token}`);
      return authorization === BASIC ? { body: JSON.stringify({ access_token: token }) } : { status: 401 };
    }
    if (!(this.usesBasic ? authorization === BASIC : this.#tokens.delete(authorization))) {
      const bearer = `Bearer realm="https://${this.host}/token",service="hosted, inc"`;
      return { status: 401, 'www-authenticate': this.usesBasic ? 'Basic realm="hosted"' : bearer };
    }
    if (url.includes('/blobs/'))
      return { status: 307, location: `https://${this.#cdn}/cdn/${url.split('/').at(-1)}` };
    return { body: manifest, 'docker-content-digest': digestOf(manifest) };
  }
}
