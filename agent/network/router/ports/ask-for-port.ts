import type { Socket } from 'node:net';
import {
  writeInternalPortRequest,
  type InternalPortRequest,
} from '../../../../src/network/routing/ports/internal-port-request.ts';
import { valueOf } from '../../../../src/network/routing/http1/http-syntax.ts';
import { ERROR_HEADER } from '../../../../src/network/routing/http1/rewrite.ts';
import { askRouter } from '../links/ask-router.ts';
import type { Failure } from '../requests/failures.ts';

/**
 * Asks the far router to connect this link to one of its dynos.
 * @param done called once, with any bytes the dyno has already sent or with a failure; a failure destroys the link
 * @returns a function that cancels without calling `done`
 */
export function askForPort(
  link: Socket,
  request: InternalPortRequest,
  withinMs: number,
  done: (result: Buffer | Failure) => void,
): () => void {
  const stop = askRouter(link, writeInternalPortRequest(request), (answer) => {
    clearTimeout(timer);
    if (typeof answer === 'string') return done(answer);
    const { head, rest } = answer;
    if (head.status === 101) return done(rest);
    link.destroy();
    done(failureOf(valueOf(head.headers, ERROR_HEADER)));
  });
  const giveUp = (): void => {
    clearTimeout(timer);
    stop();
  };
  const timer = setTimeout(() => {
    stop();
    done('peer-timeout');
  }, withinMs);
  return giveUp;
}

function failureOf(text: string | null): Failure {
  return text === 'refused' || text === 'timeout' || text === 'no-such-dyno' ? text : 'malformed';
}
