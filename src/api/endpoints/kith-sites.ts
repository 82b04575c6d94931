import { z } from 'zod';
import { isLinkAddress, SITE_NAME } from '../../ledger/sites/site-bodies.ts';
import { PURPOSES } from '../../ledger/sites/site-types.ts';
import { formatPlace, parsePlace } from '../../place.ts';
import { del, get, json, post } from '../endpoint.ts';
import type { InvitedSiteResource, RemovedSiteResource, SiteResource } from '../sites/site.ts';

const DAY_SECONDS = 86_400;
const API_PORT = 5001;

const address = z
  .string()
  .max(300)
  .overwrite((text) =>
    formatPlace(parsePlace(text) ?? { host: text.replace(/^\[|\]$/g, ''), port: API_PORT }),
  )
  .refine(isLinkAddress, 'must be HOST or HOST:PORT');

/** The resource is in `src/api/sites/site.ts`. */
export const siteEndpoints = {
  list: get('/kith/sites', {
    title: 'List the links to sites and offices',
    needs: 'viewer',
    result: json<readonly SiteResource[]>(),
  }),
  info: get('/kith/sites/:site', { title: 'Show a site', needs: 'viewer', result: json<SiteResource>() }),
  add: post('/kith/sites', {
    title: 'Add a site, or replace its invite',
    needs: 'admin',
    body: z.object({
      name: z
        .string()
        .regex(SITE_NAME, 'must be up to 40 lower-case letters, digits and dashes')
        .refine(
          (name) => name !== 'all' && name !== 'none',
          'must not be "all" or "none", which select sites',
        ),
      purpose: z.enum(PURPOSES).optional(),
      boxes: z.number().int().min(1).max(50).optional(),
      ttl_seconds: z
        .number()
        .int()
        .min(1)
        .max(90 * DAY_SECONDS, 'must be at most 90 days')
        .default(30 * DAY_SECONDS),
      address: address.optional(),
      office_address: address.optional(),
      replace: z.boolean().default(false),
      /** Lets the site's replacement open without restoring a backup. */
      empty: z.boolean().optional(),
    }),
    result: json<InvitedSiteResource>(),
  }),
  overrule: post('/kith/sites/:site/overrule', {
    title: 'Replace an order that came from changes which this cluster has lost',
    needs: 'admin',
    status: 200,
    result: json<SiteResource>(),
  }),
  remove: del('/kith/sites/:site', {
    title: 'End a link, from either side',
    needs: 'admin',
    result: json<RemovedSiteResource>(),
  }),
};
