import { z } from 'zod';
import { PORT_MAX } from '../../ledger/published-ports/published-types.ts';
import { del, get, json, post } from '../endpoint.ts';
import { label } from '../fields.ts';
import type { PublishResult, PublishedPortResource } from '../routing/published-port.ts';

const number = z.int().min(1).max(PORT_MAX);
const publish = z.object({
  type: label(128),
  port: number,
  protocol: z.enum(['tcp', 'udp']).nullish(),
  count: number.nullish(),
  inside: number.nullish(),
  proxy_protocol: z.boolean().nullish(),
  /** `app`, `everyone`, or networks as in the routing rule `allow`. By default `app`, or what the port has. */
  allow: label(16_000).nullish(),
  /** Also opens it on rented servers that have joined since. By default true, unless `allow` limits the port. */
  all_hosts: z.boolean().nullish(),
});

/** Every host accepts a published port from the clients that it admits, and passes it to a process type. */
export const publishedPortEndpoints = {
  listAll: get('/kith/published-ports', {
    title: 'List the published ports of all apps',
    needs: 'user',
    result: json<readonly PublishedPortResource[]>(),
  }),
  list: get('/kith/apps/:app/published-ports', {
    title: "List an app's published ports",
    needs: 'view',
    result: json<readonly PublishedPortResource[]>(),
  }),
  publish: post('/kith/apps/:app/published-ports', {
    title: 'Publish ports',
    needs: 'admin',
    body: publish,
    result: json<PublishResult>(),
  }),
  unpublish: del('/kith/apps/:app/published-ports/:protocol/:port', {
    title: 'Unpublish the range that starts at a port',
    needs: 'admin',
    result: json<PublishedPortResource>(),
  }),
};
