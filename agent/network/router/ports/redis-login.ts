import type { Duplex } from 'node:stream';
import { completeLogin, dropExtraReplies } from '../../../../src/lib/databases/redis/login.ts';
import { cut, type Rewrite } from '../../../lib/splice.ts';

/** Completes a Redis login at the start of one connection. All later bytes pass unchanged. */
export function redisLogin(client: Duplex): Rewrite {
  // The bytes held back in each direction. Null while that direction passes unchanged.
  let opening: string | null = '';
  let replies: string | null = null;

  const fromClient = (held: string): Buffer | null => {
    const login = completeLogin(held);
    opening = login === 'partial' ? held : null;
    if (login === 'partial') return null;
    if (login !== 'other') replies = '';
    return Buffer.from(login === 'other' ? held : login.text, 'latin1');
  };
  const fromServer = (held: string): Buffer | null => {
    const rest = dropExtraReplies(held);
    if (rest === 'broken' && !client.destroyed) cut(client);
    replies = typeof rest === 'string' ? held : null;
    return typeof rest === 'string' ? null : Buffer.from(rest.text, 'latin1');
  };
  return (chunk, from) => {
    if (from === client) return opening === null ? chunk : fromClient(opening + chunk.toString('latin1'));
    return replies === null ? chunk : fromServer(replies + chunk.toString('latin1'));
  };
}
