import type { Socket } from 'node:net';
import type { TunnelResource } from '../../../src/api/endpoints/site-tunnels.ts';
import { ApiError } from '../line/cli-error.ts';
import { pathOf, type Client } from './client.ts';

/** The way through the office to a site's API. */
export class SiteTunnel {
  readonly #office: Client;
  readonly #site: string;
  #app: string | null;
  #isOlder = false;

  constructor(office: Client, site: string, app: string | null) {
    this.#office = office;
    this.#site = site;
    this.#app = app;
  }

  /** Opens a connection for one request. */
  async open(): Promise<Socket> {
    const { url, older_site: isOlder = false } = await this.#ask();
    this.#isOlder = isOlder;
    return (await this.#office.upgrade(pathOf(url), 'kith-attach')).socket;
  }

  /** An older site cannot say that an upgrade would end its refusal. */
  explain(error: unknown): unknown {
    if (!this.#isOlder || !(error instanceof ApiError) || error.status !== 403) return error;
    const hint = `The site "${this.#site}" runs a Kith before 0.9.0, where the office's admins have fewer rights. Upgrade it, or log in there`;
    return new ApiError(error.status, error.id, error.message, hint);
  }

  async #ask(): Promise<TunnelResource> {
    const site = encodeURIComponent(this.#site);
    const asAdmin = (): Promise<TunnelResource> => this.#office.post(`/kith/sites/${site}/tunnels`);
    if (this.#app === null) return asAdmin();
    try {
      return await this.#office.post(`/kith/apps/${encodeURIComponent(this.#app)}/sites/${site}/tunnels`);
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 404) throw error;
      // The app may be the site's own, such as its database server.
      const tunnel = await asAdmin().catch(() => Promise.reject(error));
      this.#app = null;
      return tunnel;
    }
  }
}
