import { z } from 'zod';
import { del, get, json, post } from '../endpoint.ts';
import type { AddressResource } from '../addresses/address.ts';

/** The resource is in `src/api/addresses/address.ts`. */
export const addressEndpoints = {
  list: get('/kith/addresses', {
    title: 'List the floating addresses',
    needs: 'viewer',
    result: json<readonly AddressResource[]>(),
  }),
  add: post('/kith/addresses', {
    title: 'Add a floating address, for the cluster or for an app',
    needs: 'admin',
    body: z.object({ address: z.string().max(100), app: z.string().max(100).nullish() }),
    status: 201,
    result: json<AddressResource>(),
  }),
  remove: del('/kith/addresses/:address', {
    title: 'Remove a floating address',
    needs: 'admin',
    result: json<AddressResource>(),
  }),
};
