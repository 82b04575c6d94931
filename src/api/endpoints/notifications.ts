import { z } from 'zod';
import { del, get, json, post } from '../endpoint.ts';
import type { ChannelResource, ChannelTestResource } from '../monitoring/channel.ts';
import { network } from './kith-networks.ts';

export const notificationEndpoints = {
  list: get('/kith/notifications', {
    title: 'List notification channels',
    needs: 'admin',
    result: json<readonly ChannelResource[]>(),
  }),
  create: post('/kith/notifications', {
    title: 'Add a notification channel',
    needs: 'admin',
    body: z.object({
      url: z.string().trim().max(2_000),
      /** Allowed in all users' URLs, once a test message has arrived. If that fails, nothing is saved. */
      allow_network: network.nullish(),
    }),
    result: json<ChannelResource>(),
  }),
  destroy: del('/kith/notifications/:channel', {
    title: 'Remove a notification channel',
    needs: 'admin',
    result: json<ChannelResource>(),
  }),
  test: post('/kith/notifications/:channel/test', {
    title: 'Send a test message',
    needs: 'admin',
    status: 200,
    result: json<ChannelTestResource>(),
  }),
};
