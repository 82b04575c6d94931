import { Agent as HttpAgent, request as httpRequest, type OutgoingHttpHeaders } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { portOf } from './get-url.ts';
import { outsideLookup } from './resolve-outside.ts';
import type { UrlRules } from './resolve-outside.ts';
import { trustedContext } from './trusted-context.ts';

/** Posts to one URL, over one connection that stays open between requests. */
export class HttpPoster implements Disposable {
  readonly #url: string;
  readonly #rules: UrlRules | null;
  readonly #agent: HttpAgent | HttpsAgent;

  constructor(url: string, rules: UrlRules | null) {
    this.#url = url;
    this.#rules = rules;
    const options = { keepAlive: true, maxSockets: 1 };
    this.#agent = url.startsWith('https:')
      ? new HttpsAgent({ ...options, secureContext: trustedContext() })
      : new HttpAgent(options);
  }

  /** Resolves with the response status and discards the body. Does not follow redirects. */
  async post(body: string, headers: OutgoingHttpHeaders, signal: AbortSignal): Promise<number> {
    const url = new URL(this.#url);
    const rules = this.#rules;
    const lookup = rules === null ? {} : { lookup: await outsideLookup(url.hostname, portOf(url), rules) };
    const send = this.#url.startsWith('https:') ? httpsRequest : httpRequest;
    return await new Promise((resolve, reject) => {
      const options = { method: 'POST', headers, agent: this.#agent, signal, ...lookup };
      const request = send(url, options, (response) => {
        response.on('error', reject);
        // The connection can be reused only after the response has been read to the end.
        response.resume();
        response.on('end', () => resolve(response.statusCode ?? 0));
      });
      request.on('error', (error) => reject(signal.aborted ? (signal.reason as Error) : error));
      request.end(body);
    });
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }
}
