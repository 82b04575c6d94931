import { z } from 'zod';
import type { KeptCopyResource, KeptDataResource } from '../data/kept-copy.ts';
import { del, get, json, post } from '../endpoint.ts';
import { label } from '../fields.ts';

export const keptDataEndpoints = {
  list: get('/kith/kept-copies', {
    title: 'List the data that hosts have set aside',
    needs: 'admin',
    result: json<KeptDataResource>(),
  }),
  info: get('/kith/kept-copies/:copy', {
    title: 'Show a kept copy',
    needs: 'admin',
    result: json<KeptCopyResource>(),
  }),
  load: post('/kith/kept-copies/:copy/actions/load', {
    title: "Replace another add-on's contents with an add-on's kept data",
    needs: 'admin',
    body: z.object({ addon: label(300), into: label(300) }),
    status: 200,
    result: json<KeptCopyResource>(),
  }),
  destroy: del('/kith/kept-copies/:copy', {
    title: 'Delete a kept copy',
    needs: 'admin',
    result: json<KeptCopyResource>(),
  }),
};
