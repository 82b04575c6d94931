import { appRequest } from '../../lib/app-request.ts';
import type { Session } from '../databases/sessions.ts';

/** Writes through an app. @param url `http://APP@ROUTER/PREFIX/` */
export function appSession(url: string): Session {
  const { username: app, pathname } = new URL(url);
  const ending = new AbortController();
  const ask = async <T>(action: string, ...args: readonly string[]): Promise<T> => {
    const options = { method: 'POST', body: JSON.stringify(args), signal: ending.signal };
    const { status, body } = await appRequest(url, app, `${pathname}${action}`, options);
    if (status === 200) return JSON.parse(body) as T;
    throw new Error(`${status} ${/<title>(.*)</.exec(body)?.[1] ?? body.slice(0, 160)}`);
  };
  return {
    connect: async () => {},
    prepare: async () => {},
    read: () => ask('ids'),
    write: (id) => ask('note', id),
    destroy: () => ending.abort(),
  };
}
