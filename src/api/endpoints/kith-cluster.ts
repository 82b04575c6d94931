import { z } from 'zod';
import { get, patch, post } from '../endpoint.ts';
import { label } from '../fields.ts';
import { SAFEGUARDS } from '../../ledger/safeguards/safeguard-types.ts';

export const INVITE_TTL_SECONDS_MAX = 7 * 24 * 3_600;

const port = z.int().min(1).max(65_535);
const webPorts = z
  .object({ http: port, https: port })
  .refine(({ http, https }) => http !== https, 'must be two different ports');

export const clusterEndpoints = {
  info: get('/kith/cluster', { title: 'Show the cluster', needs: 'user' }),
  update: patch('/kith/cluster', {
    title: "Change the cluster's settings",
    needs: 'admin',
    body: z.object({
      safeguards: z.partialRecord(z.enum(SAFEGUARDS), z.boolean()).default({}),
      web_ports: webPorts.nullable().optional(),
    }),
  }),
  // Public, because every TLS handshake reveals it anyway.
  ca: get('/kith/ca.pem', {
    title: "Download the cluster's CA certificate",
    needs: 'nothing',
    isStream: true,
  }),
  invite: post('/kith/invites', {
    title: 'Invite a host into the cluster',
    needs: 'admin',
    body: z.object({ ttl_seconds: z.int().min(1).max(INVITE_TTL_SECONDS_MAX).default(3_600) }),
  }),
  join: post('/kith/join', {
    title: 'Join a cluster with an invite',
    needs: 'admin',
    body: z.object({ token: label(16_384) }),
    status: 200,
  }),
  losses: get('/kith/losses', { title: 'List what the death of each host would cost', needs: 'viewer' }),
  doctor: get('/kith/doctor', { title: 'Diagnose cluster problems', needs: 'viewer' }),
  verify: get('/kith/apps/:app/verify', {
    title: "Verify an app's release history",
    needs: 'view',
  }),
};
