import { trimBlanks } from './header-lines.ts';
import { TOKEN } from './http-syntax.ts';
import { HOST } from './request-head.ts';

/** The details recovered from a rejected head for the app's log. */
export type RefusedRequest = {
  /** Empty if the method is invalid. */
  readonly method: string;
  readonly path: string;
  /** Null unless exactly one valid Host header has arrived. */
  readonly host: string | null;
  /** The whole head has arrived. */
  readonly isWhole: boolean;
};

/** @param received the head from its first byte, possibly incomplete */
export function readRefused(received: Buffer): RefusedRequest {
  const text = received.toString('latin1').replace(/^[\r\n]+/, '');
  const end = /\r?\n\r?\n/.exec(text);
  const head = end === null ? text : text.slice(0, end.index + end[0].length);
  const [method = '', path = ''] = head.split(/[ \r\n]/, 2);
  const hosts = Array.from(head.matchAll(/\nhost:([^\r\n]*)(?=\r?\n)/gi), ([, host = '']) =>
    trimBlanks(host, 0, host.length),
  );
  const [host] = hosts;
  return {
    method: TOKEN.test(method) ? method : '',
    // A rejected request can contain any bytes. Keep the log printable.
    path: path.replace(/[^\x21-\x7e]/g, '?'),
    host: host !== undefined && hosts.length === 1 && HOST.test(host) ? host : null,
    isWhole: end !== null,
  };
}
