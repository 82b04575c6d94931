import { z } from 'zod';
import { get, json, post, put } from '../endpoint.ts';
import { consentFields, label } from '../fields.ts';
import type { ServerStatus } from '../servers/status-types.ts';

const peer = label(200).nullish();

/** The roles of the database servers that Kith runs. For an extra Redis server, `:provider` is its app's name. */
export const followerEndpoints = {
  status: get('/kith/providers/:provider/status', {
    title: "Show the status of a provider's server",
    needs: 'admin',
    result: json<ServerStatus>(),
  }),
  ofAddon: get('/kith/addons/:addon/server', {
    title: "Show the status of an add-on's server",
    needs: 'user',
    result: json<ServerStatus>(),
  }),
  ofApp: get('/kith/apps/:app/servers', {
    title: 'List the database servers that an app uses or runs',
    needs: 'view',
    result: json<readonly ServerStatus[]>(),
  }),
  follow: put('/kith/providers/:provider/follower', {
    title: "Add or remove the follower of a provider's server",
    needs: 'admin',
    body: z.object({ enabled: z.boolean(), peer }),
    result: json<ServerStatus>(),
  }),
  /** `force` has an effect only while the server is down. */
  switch: post('/kith/providers/:provider/actions/switch', {
    title: "Change the primary of a provider's server",
    needs: 'admin',
    body: z.object({ peer, force: z.boolean().optional(), ...consentFields }),
    status: 200,
    result: json<ServerStatus>(),
  }),
};
