import type { Logger } from 'pino';
import type { RouterSettings } from '../settings.ts';
import type { Setbacks } from '../../../../src/interfaces/setbacks.ts';

/** A router's script, and the `ROUTER_BUILD` that it reports. */
export type RouterProgram = { readonly main: string; readonly build: string };

export type OpenRouterOptions = {
  /** The peer's data directory. It must contain the `key` file. */
  readonly dir: string;
  readonly host: string;
  /** 0 picks a free port, which is kept for the lifetime of this agent. */
  readonly port: number;
  /** Like `port`, for a second listener intended for HTTPS. Null disables it. */
  readonly httpsPort: number | null;
  readonly proxyHost: string;
  readonly proxyPort: number;
  /** See `ListenOptions`. They apply only to the first start, after which other peers know the ports. */
  readonly movablePorts?: readonly number[];
  /** See `Proxies`. Also applies to a router that is already running. */
  readonly trustProxy: readonly string[] | null;
  /** Defaults to 1. A running router with another number is replaced. */
  readonly processes?: number;
  readonly log: Logger;
  readonly setbacks?: Setbacks;
  /** Lets tests shorten Heroku's timeouts. Ignored if the router is already running. */
  readonly settings?: Partial<RouterSettings>;
  /** Lets tests that run from sources start the bundled router. */
  readonly program?: RouterProgram;
};
