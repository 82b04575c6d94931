import { CRASHES_FORGIVEN_MS } from '../limits/crashes.ts';
import { DOWN_MS, EXPECTED_MS } from './finding.ts';

/** Each event, and the event that ends it. Null marks a single event. */
export const RECOVERIES = {
  'addon.failed': null,
  'address.down': 'address.up',
  'app.degraded': 'app.healthy',
  'certificate.failed': 'certificate.ok',
  'channel.failed': 'channel.ok',
  'cluster.degraded': 'cluster.healthy',
  'commit.failed': null,
  'drain.failed': 'drain.ok',
  'host.degraded': 'host.healthy',
  'repository.failed': 'repository.ok',
  'setup.failed': null,
  'status.failed': 'status.ok',
  'update.failed': 'update.ok',
  'upgrade.failed': null,
  'work.failed': 'work.ok',
} as const;

export type AlarmEvent = keyof typeof RECOVERIES;
export type AlarmRule = {
  readonly event: AlarmEvent;
  readonly holdMs: number;
  /** Several hosts may report the same problem. */
  readonly isShared?: true;
};

/** Longer than a restart, and than the repairs that a host makes by itself. */
const REPAIR_MS = 2 * DOWN_MS;
const HOST: AlarmRule = { event: 'host.degraded', holdMs: REPAIR_MS };
const CLUSTER: AlarmRule = { event: 'cluster.degraded', holdMs: EXPECTED_MS };

/**
 * The doctor's problems that cause a notification, by id. The others are advice, or have their own finding in
 * `src/peer/findings/findings.ts`. A problem that is recorded only after repeated failures needs no hold.
 */
export const ALARM_RULES: Readonly<Record<string, AlarmRule>> = {
  addon_given_up: { event: 'addon.failed', holdMs: 0 },
  address_not_held: { event: 'address.down', holdMs: REPAIR_MS },
  address_taken: { event: 'address.down', holdMs: REPAIR_MS },
  certificate_not_ordered: { event: 'certificate.failed', holdMs: REPAIR_MS },
  commit_not_fetched: { event: 'commit.failed', holdMs: 0 },
  drain_failing: { event: 'drain.failed', holdMs: DOWN_MS / 2 },
  notification_failed: { event: 'channel.failed', holdMs: 0, isShared: true },
  page_failing: { event: 'work.failed', holdMs: 0, isShared: true },
  repository_failing: { event: 'repository.failed', holdMs: DOWN_MS },
  repository_status_failing: { event: 'status.failed', holdMs: REPAIR_MS },
  setup_failed: { event: 'setup.failed', holdMs: 0 },
  stack_failed: { event: 'work.failed', holdMs: 0 },
  update_failing: { event: 'update.failed', holdMs: 0 },
  upgrade_failed: { event: 'upgrade.failed', holdMs: 0 },
  work_failing: { event: 'work.failed', holdMs: 0 },

  // The doctor lists a dyno that has recovered until its crashes are forgiven.
  dyno_crashing: { event: 'app.degraded', holdMs: CRASHES_FORGIVEN_MS + REPAIR_MS },
  dyno_unplaced: { event: 'app.degraded', holdMs: REPAIR_MS },
  health_check_failing: { event: 'app.degraded', holdMs: 5 * DOWN_MS },
  release_not_fetched: { event: 'app.degraded', holdMs: EXPECTED_MS },

  store_damaged: HOST,
  blob_damaged: { ...HOST, holdMs: 2 * EXPECTED_MS },
  clock_wrong: { ...HOST, holdMs: EXPECTED_MS },
  database_copy_kept: HOST,
  database_scripts_unsafe: CLUSTER,
  volume_copy_kept: HOST,
  docker_rules_missing: HOST,
  docker_unfit: HOST,
  dyno_slow_start: { ...HOST, holdMs: 4 * EXPECTED_MS },
  firewall_blocks_dynos: HOST,
  firewall_blocks_outbound: HOST,
  firewall_not_checked: HOST,
  firewall_rules_missing: HOST,
  folder_unavailable: HOST,
  internal_port_closed: HOST,
  local_name_taken: HOST,
  local_names_silent: HOST,
  published_port_loop: HOST,
  published_port_pending: HOST,
  published_port_refused: HOST,
  published_port_taken: HOST,
  runtime_down: HOST,
  volume_change_unclear: HOST,
  volume_took_over_damaged: HOST,
  web_port_closed: HOST,

  app_name_taken_twice: CLUSTER,
  ops_quarantined: CLUSTER,
  ops_waiting: CLUSTER,
  port_number_taken_twice: CLUSTER,
  port_published_twice: CLUSTER,
  recovery_unfinished: CLUSTER,
  restore_unfinished: CLUSTER,
  service_name_taken: CLUSTER,
  volume_damaged: CLUSTER,
  volume_lost: CLUSTER,
};
