import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TunnelResource } from '../../../src/api/endpoints/site-tunnels.ts';
import { ApiError } from '../line/cli-error.ts';
import { pathOf, type Client } from './client.ts';

const RECONNECT_MS = 90_000;

/** The way through the office to a site's API. */
export class SiteTunnel {
  /** Never let a site's answer choose what is asked here. */
  readonly office: Client;
  readonly #site: string;
  #app: string | null;
  #wasOpen = false;

  constructor(office: Client, site: string, app: string | null) {
    this.office = office;
    this.#site = site;
    this.#app = app;
  }

  /** Opens a connection for one request. A command that has begun waits for the link, which a host's removal cuts. */
  async open(): Promise<Socket> {
    const until = performance.now() + (this.#wasOpen ? RECONNECT_MS : 0);
    for (;;) {
      try {
        return await this.#connect();
      } catch (error) {
        if (!(error instanceof ApiError) || error.status !== 503 || performance.now() >= until) throw error;
        await sleep(1_000);
      }
    }
  }

  async #connect(): Promise<Socket> {
    const { url } = await this.#ask();
    this.#wasOpen = true;
    return (await this.office.upgrade(pathOf(url), 'kith-attach')).socket;
  }

  async #ask(): Promise<TunnelResource> {
    const site = encodeURIComponent(this.#site);
    const asAdmin = (): Promise<TunnelResource> => this.office.post(`/kith/sites/${site}/tunnels`);
    if (this.#app === null) return asAdmin();
    try {
      return await this.office.post(`/kith/apps/${encodeURIComponent(this.#app)}/sites/${site}/tunnels`);
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 404) throw error;
      // The app may be the site's own, such as its database server.
      const tunnel = await asAdmin().catch(() => Promise.reject(error));
      this.#app = null;
      return tunnel;
    }
  }
}
