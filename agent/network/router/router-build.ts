import { VERSION } from '../../lib/version.ts';

/** Identifies the router's code. An agent replaces a router that reports another value. */
export const ROUTER_BUILD: string = `${VERSION} ${import.meta.dirname}`;
