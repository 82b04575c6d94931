import { get, type ClientRequest } from 'node:http';
import { appRequest } from '../../lib/app-request.ts';
import type { Session } from '../databases/sessions.ts';

export const APP = 'notes';
/** Each host's own router, from inside its namespace. */
export const ROUTER = 'http://127.0.0.1:8001';

/** A client of the app in `app/`. Like a browser tab, it keeps an event stream open while it writes. A visit does neither. */
export function notesSession(url: string, action: '/note' | '/visit' = '/note'): Session {
  let events: ClientRequest | null = null;
  const ask = async <T>(path: string, ...args: readonly string[]): Promise<T> => {
    const { status, body } = await appRequest(url, APP, path, { method: 'POST', body: JSON.stringify(args) });
    if (status === 200) return JSON.parse(body) as T;
    throw new Error(`${status} ${/<title>(.*)</.exec(body)?.[1] ?? body.slice(0, 100)}`);
  };
  return {
    connect: async () => {},
    prepare: async () => {},
    read: () => ask<string[]>('/ids'),
    write: (id) => {
      if (action === '/note')
        events ??= get(url, { headers: { host: `${APP}.localhost` } })
          .on('error', () => {})
          .on('close', () => (events = null));
      return ask<string>(action, id);
    },
    destroy: () => void events?.destroy(),
  };
}
