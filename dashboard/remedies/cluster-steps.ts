import { WHILE_COPYING } from '../data/limits.ts';
import { api } from '../lib/api.ts';
import { InputError } from '../parts/form.tsx';
import { STARTED, type Step } from './step.ts';
import type { ClusterRemedy } from '../../src/monitoring/problems/remedy.ts';
import { issuedPath } from '../../src/api/people/describe-passes.ts';

/** Null for a remedy of a newer agent. */
export function clusterStep(
  remedy: Exclude<ClusterRemedy, { type: 'update_server' | 'separate_redis' }>,
): Step | null {
  switch (remedy.type) {
    case 'build_stack':
      return {
        label: 'Build the stack',
        outcome: STARTED,
        effect:
          'One host downloads about 500 MB from Debian. Hosts with Docker then run dynos in containers.',
        run: () => api.post('/kith/stacks/order', {}),
      };
    case 'open_web_ports':
      return {
        label: 'Open the ports',
        effect: 'Every host will also serve apps on ports 80 and 443.',
        run: () => api.patch('/kith/cluster', { web_ports: { http: 80, https: 443 } }),
      };
    case 'rotate_https':
      return {
        label: 'Replace the certificate',
        effect:
          'Unless the certificate is a public one, each device then needs the new profile from the page Network.',
        run: () => api.post('/kith/https/actions/rotate'),
      };
    case 'order_wildcard':
      return {
        label: 'Order again',
        outcome: STARTED,
        effect: `Kith orders a certificate for *.${remedy.domain} in the background.`,
        run: () => api.put('/kith/https', { domain: remedy.domain, public: true }),
      };
    case 'run_backup':
      return {
        label: 'Back up now',
        effect: 'This runs the schedule once, and waits for the result.',
        run: () =>
          mustSucceed(
            api.post(`/kith/backup-schedules/${remedy.schedule}/backups`, undefined, WHILE_COPYING),
          ),
      };
    case 'end_schedule':
      return {
        label: 'End the schedule',
        effect: 'This schedule stops. Add one with another target under Data › Backups.',
        run: () => api.delete(`/kith/backup-schedules/${remedy.schedule}`),
      };
    case 'revoke_token':
      return {
        label: 'Revoke the token',
        effect:
          'Every browser, CLI and script that uses this token loses access. Make sure that you have another login.',
        run: () => api.delete(`/kith/tokens/${remedy.token}`),
      };
    case 'revoke_issued':
      return {
        label: 'Revoke all',
        effect: `All tokens, links, passwords and passkeys that came from ${remedy.name} stop working. Only what you are signed in with stays.`,
        confirm: remedy.name,
        run: () => api.delete(issuedPath(remedy)),
      };
    case 'test_channel':
      return {
        label: 'Send a test',
        outcome: 'The test was delivered. The problem may stay until the next notification is delivered too.',
        effect: 'This sends a test message to the channel.',
        run: () => mustSucceed(api.post(`/kith/notifications/${remedy.channel}/test`)),
      };
    case 'discard_addon':
      return {
        label: 'Drop the database',
        effect: `All data in \`${remedy.addon}\` is lost, and the trash keeps no copy.`,
        confirm: remedy.addon,
        run: () => api.delete(`/kith/addon-trash/${remedy.id}`),
      };
    default:
      remedy satisfies never;
      return null;
  }
}

/** These calls report a failure in a successful response. */
async function mustSucceed(call: Promise<{ readonly error: string | null }>): Promise<void> {
  const { error } = await call;
  if (error !== null) throw new InputError(error);
}
