import { z } from 'zod';
import { get, json, put } from '../endpoint.ts';
import type { NetworkResource } from '../routing/network.ts';

export const network = z
  .union(
    [z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()],
    'must be an address or a network like "192.168.1.0/24"',
  )
  .transform((text) => text.toLowerCase());

export const networkEndpoints = {
  list: get('/kith/networks', {
    title: 'List the networks allowed in user-supplied URLs',
    needs: 'admin',
    result: json<readonly NetworkResource[]>(),
  }),
  set: put('/kith/networks', {
    title: 'Allow or disallow a network in user-supplied URLs',
    needs: 'admin',
    body: z.object({ network, allowed: z.boolean() }),
    result: json<readonly NetworkResource[]>(),
  }),
};
