import { z } from 'zod';
import { get, json, patch, post } from '../endpoint.ts';
import { label } from '../fields.ts';
import { CLUSTER_SETTINGS, SETTINGS_AND_RULES } from '../../ledger/settings/setting-types.ts';
import type { ClusterResource, InviteResource } from '../hosts/cluster.ts';
import type { HostLoss } from '../survival/loss-types.ts';
import type { VerificationResource } from '../deploys/release.ts';
import type { DoctorResource } from '../../monitoring/problems/doctor.ts';
import { LOG_HOURS_MAX } from '../../ledger/log-retention/retention-types.ts';

export const INVITE_TTL_SECONDS_MAX = 7 * 24 * 3_600;

const port = z.int().min(1).max(65_535);
const webPorts = z
  .object({ http: port, https: port })
  .refine(({ http, https }) => http !== https, 'must be two different ports');

export const clusterEndpoints = {
  info: get('/kith/cluster', { title: 'Show the cluster', needs: 'user', result: json<ClusterResource>() }),
  update: patch('/kith/cluster', {
    title: "Change the cluster's settings",
    needs: 'admin',
    body: z.object({
      settings: z.partialRecord(z.enum(CLUSTER_SETTINGS), z.boolean()).default({}),
      safeguards: z.partialRecord(z.enum(SETTINGS_AND_RULES), z.boolean()).default({}),
      rehearsal: z.boolean().optional(),
      delete_old_backups: z.boolean().optional(),
      web_ports: webPorts.nullable().optional(),
      log_retention_hours: z.int().min(1).max(LOG_HOURS_MAX).optional(),
    }),
    result: json<ClusterResource>(),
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
    body: z.object({
      ttl_seconds: z.int().min(1).max(INVITE_TTL_SECONDS_MAX).default(3_600),
    }),
    result: json<InviteResource>(),
  }),
  join: post('/kith/join', {
    title: 'Join a cluster with an invite',
    needs: 'admin',
    body: z.object({ token: label(16_384) }),
    status: 200,
    result: json<ClusterResource>(),
  }),
  losses: get('/kith/losses', {
    title: 'List what the death of each host would cost',
    needs: 'viewer',
    result: json<readonly HostLoss[]>(),
  }),
  doctor: get('/kith/doctor', {
    title: 'Diagnose cluster problems',
    needs: 'viewer',
    result: json<DoctorResource>(),
  }),
  verify: get('/kith/apps/:app/verify', {
    title: "Verify an app's release history",
    needs: 'view',
    result: json<VerificationResource>(),
  }),
};
