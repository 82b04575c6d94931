import type { Field } from '../file/field.ts';
import type { Planning } from './plan-types.ts';
import { kithKeyReason } from './kith-keys.ts';

/** Why Kith ignores a key, by the end of its path. */
const REASONS: readonly (readonly [RegExp, string])[] = [
  [/\.(cap_drop|userns_mode|group_add)$/, "Kith sets a dyno's privileges itself"],
  [
    /\.(cpus|cpu_\w+|cpuset|pids|pids_limit|memswap_limit|ulimits)$/,
    'Limits follow the dyno size. A service without one can limit memory, cpus and pids',
  ],
  [/\.(dns|dns_search|dns_opt)$/, "Dynos use their host's DNS servers"],
  [
    /\.extra_hosts$/,
    'Use `kith ps:set TYPE extra_hosts=NAME:ADDRESS -a APP`. A sidecar has the entries of its VPN',
  ],
  [
    /\.labels$/,
    'Proxy rules in labels, including logins, have no effect. Add hostnames with `kith domains:add HOSTNAME -a APP`',
  ],
  [/\.restart_policy$/, 'Kith restarts a dyno whenever it exits. For a task that ends, set x-kith.once'],
  [/\.logging$/, 'Use `kith logs -a APP` or `kith drains:add URL -a APP`'],
  [/\.(tty|stdin_open)$/, 'Use `kith run -a APP COMMAND` for a terminal'],
  [/\.(tmpfs|read_only)$/, "A dyno's own files are writable, and are deleted when it stops"],
  [
    /^volumes\..*\.(external|name|driver|driver_opts)$/,
    'Kith creates its own empty volume. Fill it with `kith volumes:restore NAME FILE -a APP`',
  ],
  [/^(volumes|secrets|configs)\.[^.]+$/, 'No service mounts it'],
  [/(^|\.)networks\./, "A project's services share one network, and can reach the internet"],
];

export function noteUnread({ root, note }: Planning): void {
  for (const field of root.unread()) {
    if (field.value === null) continue;
    const [, reason = 'Kith has no equivalent'] = REASONS.find(([pattern]) => pattern.test(field.at)) ?? [];
    note(field, `Ignored. ${kithKeyReason(field) ?? reason}`, { tag: 'unread', value: field.value });
  }
}

export function noteNetworks(services: ReadonlyMap<string, Field>, { root, note }: Planning): void {
  root.get('networks').entries();
  const memberships = services
    .values()
    .map((service) => Object.keys(service.get('networks').map()).toSorted().join() || 'default');
  if (new Set(memberships).size > 1)
    note(root.get('networks'), 'Networks do not separate services. Each can reach all others', {
      tag: 'harmless',
    });
}
