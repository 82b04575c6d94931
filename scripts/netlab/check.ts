import { setTimeout as sleep } from 'node:timers/promises';
import { askApi } from '../lib/peer-api.ts';
import type { LabHost } from './host.ts';
import { until } from './until.ts';
import { LEDGER_APP, WEB_APP } from './writers.ts';

const APPS = [WEB_APP, LEDGER_APP];
const LOOK_MS = 500;
const REAL_HOST_FINDINGS = [
  'disk_slow',
  'host_short',
  'no_cpu_limits',
  'no_memory_limits',
  'no_process_limits',
  'no_sandbox',
];
/** True of a healthy lab. */
const LASTING_FINDINGS = ['volume_no_copy', 'database_no_copy', 'volume_taken_over', 'volume_copy_kept'];

type Finding = { readonly id: string; readonly message: string };
type Peer = { readonly id: string; readonly state: string };
type Dyno = { readonly name: string; readonly release: { readonly id: string }; readonly state: string };
type Release = { readonly id: string; readonly current: boolean };
type Formation = { readonly type: string; readonly quantity: number };

/** One host's view of the cluster. Hosts that are in sync have equal views. */
type Picture = {
  readonly alive: readonly string[];
  readonly dynos: readonly Dyno[];
  readonly wanted: readonly string[];
  /** Dynos that do not run the current release. */
  readonly outdated: readonly string[];
  readonly heads: readonly number[];
  readonly ledger: string;
  readonly config: Readonly<Record<string, string>>;
};

export type Settled = { readonly ms: number; readonly problems: readonly string[] };

/**
 * Waits until the hosts agree and every dyno runs exactly once.
 * @returns the time taken, and any problems that remained at the timeout
 */
export async function settle(
  hosts: readonly LabHost[],
  written: ReadonlyMap<string, string>,
  withinMs: number,
): Promise<Settled> {
  const began = performance.now();
  for (;;) {
    const problems = await findProblems(hosts, written);
    const ms = performance.now() - began;
    if (problems.length === 0 || ms > withinMs) return { ms, problems };
    await sleep(LOOK_MS);
  }
}

/** Waits until every host sees all hosts alive. @returns the time taken, in ms */
export async function allAlive(hosts: readonly LabHost[]): Promise<number> {
  const began = performance.now();
  await until('all peers to be alive', async () => {
    const seen = await Promise.all(hosts.map(alivePeers));
    return seen.every((alive) => hosts.every(({ peer }) => alive.includes(peer)));
  });
  return performance.now() - began;
}

/** Reports acknowledged deploys whose release is missing on a host. */
export async function lostDeploys(
  hosts: readonly LabHost[],
  releases: readonly string[],
): Promise<readonly string[]> {
  const answers = await Promise.allSettled(
    hosts.flatMap((host) => releases.map((id) => host.api('GET', `/apps/${WEB_APP}/releases/${id}`))),
  );
  return answers.flatMap((answer) =>
    answer.status === 'rejected' ? [`An acknowledged deploy is missing: ${String(answer.reason)}`] : [],
  );
}

/** Whether `kith doctor` on `asked` has a finding with this id. */
export async function finds(asked: LabHost, id: string): Promise<boolean> {
  const { problems } = await asked.api<{ problems: readonly Finding[] }>('GET', '/kith/doctor');
  return problems.some((problem) => problem.id === id);
}

/** Reports releases with invalid signatures or hashes. */
export async function verifyReleases(hosts: readonly LabHost[]): Promise<readonly string[]> {
  const found: string[] = [];
  for (const host of hosts) {
    for (const app of APPS) {
      const { problems } = await host.api<{ problems: readonly unknown[] }>(
        'GET',
        `/kith/apps/${app}/verify`,
      );
      found.push(...problems.map((problem) => `${host.name}, "${app}": ${JSON.stringify(problem)}`));
    }
  }
  return found;
}

/**
 * Waits for the findings of `kith doctor` to clear on all hosts, and returns those that remain. Ignores findings about
 * the real host under the lab, which may be busy or lack a sandbox.
 */
export async function doctorSays(hosts: readonly LabHost[], withinMs: number): Promise<readonly string[]> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const said: string[] = [];
    for (const host of hosts) {
      const { problems } = await host.api<{ problems: readonly Finding[] }>('GET', '/kith/doctor');
      said.push(
        ...problems
          .filter(({ id }) => !REAL_HOST_FINDINGS.includes(id) && !LASTING_FINDINGS.includes(id))
          .filter((finding) => !isTrueRestore(finding, hosts))
          .map(({ message }) => `kith doctor on ${host.name} still reports: ${message}`),
      );
    }
    if (said.length === 0 || performance.now() > deadline) return said;
    await sleep(LOOK_MS);
  }
}

/** Doctor mentions a restored host for a day. */
function isTrueRestore({ id, message }: Finding, hosts: readonly LabHost[]): boolean {
  return (
    id === 'peer_restored' &&
    hosts.some(({ name, isRestored }) => isRestored && message.includes(`"${name}"`))
  );
}

async function findProblems(
  hosts: readonly LabHost[],
  written: ReadonlyMap<string, string>,
): Promise<readonly string[]> {
  const problems: string[] = [];
  const pictures = new Map<LabHost, Picture>();
  for (const host of hosts) {
    try {
      pictures.set(host, await look(host));
    } catch (error) {
      problems.push(
        `${host.name} does not respond: ${error instanceof Error ? error.message : String(error)}`,
      );
    }
  }
  for (const [host, picture] of pictures) {
    for (const other of hosts)
      if (!picture.alive.includes(other.peer)) problems.push(`${host.name} does not see ${other.name} alive`);
    if (!picture.heads.every((count) => count === 1))
      problems.push(`${host.name} has ${picture.heads.join()} current releases for ${APPS.join()}`);
    if (picture.outdated.length > 0)
      problems.push(`${host.name} reports an old release for ${picture.outdated.join(', ')}`);
    const lost = [...written].filter(([name, value]) => picture.config[name] !== value);
    if (lost.length > 0)
      problems.push(`${host.name} lacks ${lost.length} acknowledged writes, such as ${lost[0]?.join('=')}`);
    const running = picture.dynos.map(({ name, state }) => `${name} ${state}`).toSorted();
    const wanted = picture.wanted.map((name) => `${name} up`).toSorted();
    if (running.join() !== wanted.join())
      problems.push(
        `${host.name} reports ${running.join(', ') || 'no dynos'}, expected ${wanted.join(', ')}`,
      );
  }
  if (new Set([...pictures.values()].map(({ ledger }) => ledger)).size > 1)
    problems.push('The hosts have different ledgers');
  const wanted = [...pictures.values()][0]?.wanted.toSorted() ?? [];
  const running = hosts.flatMap((host) => host.dynos(WEB_APP)).toSorted();
  if (running.join() !== wanted.join())
    problems.push(`Found processes for ${running.join(', ') || 'no dynos'}, expected ${wanted.join(', ')}`);
  return problems;
}

async function look(host: LabHost): Promise<Picture> {
  const dynos = await host.api<readonly Dyno[]>('GET', `/apps/${WEB_APP}/dynos`);
  const formation = await host.api<readonly Formation[]>('GET', `/apps/${WEB_APP}/formation`);
  const releases: (readonly Release[])[] = [];
  for (const app of APPS) releases.push(await latestReleases(host, app));
  const config = await host.api<Record<string, string>>('GET', `/apps/${LEDGER_APP}/config-vars`);
  const current = releases[APPS.indexOf(WEB_APP)]?.find((release) => release.current);
  return {
    alive: await alivePeers(host),
    dynos,
    wanted: formation.flatMap(({ type, quantity }) =>
      Array.from({ length: quantity }, (_, index) => `${type}.${index + 1}`),
    ),
    outdated: dynos.filter(({ release }) => release.id !== current?.id).map(({ name }) => name),
    heads: releases.map((list) => list.filter(({ current }) => current).length),
    ledger: JSON.stringify([
      releases.map((list) => list.map(({ id }) => id)),
      Object.keys(config)
        .toSorted()
        .map((name) => [name, config[name]]),
    ]),
    config,
  };
}

async function alivePeers(host: LabHost): Promise<readonly string[]> {
  const peers = await host.api<readonly Peer[]>('GET', '/kith/peers');
  return peers.filter(({ state }) => state === 'alive').map(({ id }) => id);
}

/** A long run makes more releases than fit on a page. */
async function latestReleases(host: LabHost, app: string): Promise<readonly Release[]> {
  const range = 'version ..; order=desc';
  return (await askApi(host, 'GET', `/apps/${app}/releases`, undefined, { range })) as readonly Release[];
}
