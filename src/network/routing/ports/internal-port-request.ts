import type { DynoId } from '../../../ids.ts';
import type { RequestHead } from '../http1/request-head.ts';
import { valueOf } from '../http1/http-syntax.ts';
import { parsePortKey, writePortKey, type PortKey } from './port-key.ts';
import { DYNO_HEADER } from '../http1/rewrite.ts';

/**
 * Marks a router-to-router request for a raw TCP connection to a dyno. Clients cannot forge it, because routers strip
 * all `kith-` headers from client requests.
 */
const PORT_HEADER = 'kith-port';
const PROTOCOL = 'kith-tcp';

/** The port and dyno that the near router wants to reach. */
export type InternalPortRequest = { readonly key: PortKey; readonly dyno: DynoId };

/** Builds the near router's request head as latin1. */
export function writeInternalPortRequest({ key, dyno }: InternalPortRequest): string {
  return (
    `GET / HTTP/1.1\r\nHost: kith\r\nConnection: Upgrade\r\nUpgrade: ${PROTOCOL}\r\n` +
    `${DYNO_HEADER}: ${dyno}\r\n${PORT_HEADER}: ${writePortKey(key)}\r\n\r\n`
  );
}

/** The far router's success response. After it, the link carries raw bytes in both directions. */
export const PORT_ACCEPTED = `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${PROTOCOL}\r\n\r\n`;

/** Returns null for any other kind of request. */
export function parseInternalPortRequest({ headers, upgrade }: RequestHead): InternalPortRequest | null {
  if (upgrade !== PROTOCOL) return null;
  const key = valueOf(headers, PORT_HEADER);
  if (key === null) return null;
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- any text may be looked up
  return {
    key: parsePortKey(key),
    dyno: (valueOf(headers, DYNO_HEADER) ?? '') as DynoId,
  };
}
