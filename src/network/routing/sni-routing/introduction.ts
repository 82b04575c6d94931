/*
 * The agent brings in a visitor from an entrance on the router's ordinary port. It sends an introduction, waits for the
 * router's welcome, and then copies the visitor's bytes.
 */
import { hash } from 'node:crypto';
import type { Endpoint } from '../published/proxy-header.ts';

/** Neither HTTP nor TLS starts with this byte. */
export const INTRODUCTION = 0;
export const WELCOME = 'welcome';

/** @param visitor the visitor's address, and the port that it dialled */
export function writeIntroduction(token: string, visitor: Endpoint): string {
  return `\0${token} ${visitor.address} ${visitor.port}\r\n\r\n`;
}

/** Returns null unless `received` is exactly one introduction with this token. */
export function parseIntroduction(received: Buffer, token: string): Endpoint | null {
  const match = /^(\S{1,64}) ([\da-fA-F.:]{2,45}) (\d{1,5})\r\n\r\n$/.exec(received.toString('latin1', 1));
  if (match === null) return null;
  const [, given = '', address = '', port] = match;
  // Hashing keeps the comparison's time from revealing the token.
  return hash('sha256', given) === hash('sha256', token) ? { address, port: Number(port) } : null;
}
