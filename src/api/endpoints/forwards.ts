import { z } from 'zod';
import type { AppRef } from '../app.ts';
import { json, post } from '../endpoint.ts';

const PORTS_MAX = 32;

/** `PORT` stands for the dyno's $PORT. */
export const dynoPort = z.union([z.int().min(1).max(65_535), z.literal('PORT')]);

export type ForwardResource = {
  readonly app: AppRef;
  /** Works once. After `Upgrade: kith-attach`, the connection carries one channel for each TCP connection. */
  readonly attach_url: string;
  /** The add-on's URL with its password, as dynos get it. Null for a dyno's ports. */
  readonly database_url: string | null;
};

// Protected, like a command in a dyno: a debugger's port, for example, reveals the config vars.
export const forwardEndpoints = {
  toDyno: post('/kith/apps/:app/dynos/:dyno/forwards', {
    title: 'Forward connections to ports of a dyno',
    needs: 'operate',
    isProtected: true,
    body: z.object({ ports: z.array(dynoPort).min(1).max(PORTS_MAX) }),
    result: json<ForwardResource>(),
  }),
  toAddon: post('/kith/apps/:app/addons/:addon/forwards', {
    title: 'Forward connections to a database add-on',
    needs: 'operate',
    isProtected: true,
    result: json<ForwardResource>(),
  }),
};
