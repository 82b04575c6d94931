/*
 * For an app with rules, the near router tells the far one that it has applied them, and what the app's timeouts are.
 * A near router whose table lacks the rules sends no such header, so the far router keeps it from guarded dynos.
 */
import { valueOf, type Header } from '../http1/http-syntax.ts';

export type Timeouts = { readonly firstByteMs: number; readonly idleMs: number };

const RULES_HEADER = 'kith-rules';

export function rulesLine({ firstByteMs, idleMs }: Timeouts): string {
  return `${RULES_HEADER}: ${firstByteMs} ${idleMs}\r\n`;
}

export function parseRulesHeader(headers: readonly Header[]): Timeouts | null {
  const value = valueOf(headers, RULES_HEADER);
  const found = value === null ? null : /^(\d+) (\d+)/.exec(value);
  return found === null ? null : { firstByteMs: Number(found[1]), idleMs: Number(found[2]) };
}
