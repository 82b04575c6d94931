import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { family, type Labels, type Point } from './exposition.ts';
import { processHealth } from './process-health.ts';
import type { Reading } from './reading.ts';
import { BOUNDS_MS, BUCKETS_AT, STATUS_CLASSES, SUM_AT, sumOf, type Row } from './request-counts.ts';
import type { UsedServer } from '../../api/servers/status-types.ts';
import { serverFamilies } from './server-families.ts';
import { volumeFamilies, type WatchedData } from './volume-families.ts';

export type Scrape = {
  readonly view: Pick<View, 'members'>;
  readonly statuses: readonly PeerStatus[];
  readonly readings: ReadonlyMap<PeerId, Reading>;
  /** The apps that the caller may view. */
  readonly apps: readonly App[];
  readonly showsHosts: boolean;
  readonly servers: readonly UsedServer[];
  readonly data: WatchedData;
};

type Host = PeerStatus & { readonly name: string; readonly reading: Reading | undefined };

const PER_HOST: readonly (readonly [
  name: string,
  help: string,
  read: (reading: Reading) => number | null,
])[] = [
  ['host_load1', 'Load average over one minute.', ({ host }) => host.load],
  ['host_memory_used_bytes', 'Memory used by all programs.', ({ host }) => bytes(host.memoryUsedMiB)],
  ['host_memory_size_bytes', 'Installed memory.', ({ host }) => bytes(host.memoryTotalMiB)],
  ['host_disk_used_bytes', 'Used space on the data disk.', ({ host }) => bytes(host.diskUsedMiB)],
  ['host_disk_size_bytes', 'Size of the data disk.', ({ host }) => bytes(host.diskTotalMiB)],
  ['host_temperature_celsius', 'Temperature of the hottest sensor.', ({ host }) => host.celsius],
  ['ledger_ops', 'Ops in the ledger.', ({ ledger }) => ledger.known],
  ['ledger_waiting_ops', 'Ops that wait for earlier ops.', ({ ledger }) => ledger.waiting],
  ['ledger_quarantined_ops', 'Ops that could not be applied.', ({ ledger }) => ledger.quarantined],
  ['agent_memory_bytes', 'Resident memory of the agent.', ({ agent }) => agent.rssBytes],
  ['event_loop_busy_seconds_total', 'Time that the agent was busy.', ({ agent }) => agent.busySeconds],
  ['event_loop_delay_max_seconds', 'Longest delay in the last minute.', ({ agent }) => agent.delaySecondsMax],
];

/** The whole cluster's metrics. Counters stay apart by peer, because a sum would drop when a peer is lost. */
export function prometheusText({
  view,
  statuses,
  readings,
  apps,
  showsHosts,
  servers,
  data,
}: Scrape): string {
  const nameOf = ({ peer }: PeerStatus): string => view.members.get(peer)?.name ?? peer;
  const hosts = statuses.map((status): Host => {
    // Prometheus rejects equal labels, and two hosts may both be called "raspberrypi".
    const isShared = statuses.some((other) => other !== status && nameOf(other) === nameOf(status));
    const name = isShared ? `${nameOf(status)}-${status.peer.slice(-6)}` : nameOf(status);
    return { ...status, name, reading: readings.get(status.peer) };
  });
  return [
    ...dynoFamilies(apps, hosts),
    ...appFamilies(apps, hosts),
    ...serverFamilies(servers, apps, new Map(hosts.map(({ peer, name }) => [peer, name]))),
    ...volumeFamilies(data),
    ...(showsHosts ? hostFamilies(hosts) : []),
  ].join('');
}

function dynoFamilies(apps: readonly App[], hosts: readonly Host[]): readonly string[] {
  const all = apps.flatMap((app) =>
    processHealth(app, hosts).map((health) => ({ ...health, app: app.name })),
  );
  const points = (field: 'wanted' | 'up' | 'idle'): readonly Point[] =>
    all.map((each) => ({ labels: { app: each.app, type: each.type }, value: each[field] }));
  return [
    family('kith_app_dynos_wanted', 'Dynos in the formation, unless the app sleeps.', points('wanted')),
    family('kith_app_dynos_up', 'Dynos that are up.', points('up')),
    family('kith_app_dynos_idle', 'Dynos of a sleeping app.', points('idle')),
  ];
}

function appFamilies(apps: readonly App[], hosts: readonly Host[]): readonly string[] {
  const shares = apps.flatMap(({ id, name: app }) =>
    hosts.map(({ name: peer, reading }) => ({
      labels: { app, peer },
      usage: reading?.usage[id],
      counts: reading?.router?.apps[id],
    })),
  );
  const memory = shares.map(({ labels, usage }) => ({ labels, value: bytes(usage?.memoryMiB ?? null) }));
  const cpu = shares.map(({ labels, usage }) => ({ labels, value: usage?.cpu ?? null }));
  const requests = shares.flatMap(({ labels, counts }) =>
    STATUS_CLASSES.map((status, at) => ({ labels: { ...labels, status }, value: counts?.[at] ?? null })),
  );
  const durations = shares.flatMap(({ labels, counts }) =>
    counts === undefined ? [] : histogram(labels, counts),
  );
  return [
    family('kith_app_memory_bytes', 'Memory of dynos, including swap.', memory),
    family('kith_app_cpu_cores', 'Cores that dynos kept busy over one minute.', cpu),
    family('kith_router_requests_total', 'Requests by the peer that the client connected to.', requests),
    family('kith_router_request_duration_seconds', 'Time until the end of the response.', durations),
  ];
}

function histogram(labels: Labels, counts: Row): readonly Point[] {
  const buckets = counts.slice(BUCKETS_AT);
  return [
    ...[...BOUNDS_MS.map((ms) => String(ms / 1_000)), '+Inf'].map((le, at) => ({
      suffix: '_bucket',
      labels: { ...labels, le },
      value: sumOf(buckets.slice(0, at + 1)),
    })),
    { suffix: '_sum', labels, value: (counts[SUM_AT] ?? 0) / 1_000 },
    { suffix: '_count', labels, value: sumOf(buckets) },
  ];
}

function hostFamilies(hosts: readonly Host[]): readonly string[] {
  const points = (read: (host: Host) => number | null): readonly Point[] =>
    hosts.map((host) => ({ labels: { peer: host.name }, value: read(host) }));
  const alive = points(({ verdict }) => Number(verdict === 'alive'));
  const reporting = points(({ reading }) => Number(reading?.router != null));
  return [
    family('kith_host_up', 'Whether the peer is alive.', alive),
    family('kith_host_reporting', 'Whether agent and router answered this scrape.', reporting),
    ...PER_HOST.map(([name, help, read]) =>
      family(
        `kith_${name}`,
        help,
        points(({ reading }) => (reading === undefined ? null : read(reading))),
      ),
    ),
  ];
}

function bytes(mib: number | null): number | null {
  return mib === null ? null : Math.round(mib * 1024 ** 2);
}
