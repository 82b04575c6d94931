import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { allAlive, doctorSays, lostDeploys, settle, verifyReleases } from './netlab/check.ts';
import type { Answer } from './netlab/askers.ts';
import { DATABASE_ROUNDS, playDatabases } from './netlab/databases/play.ts';
import { FILES_ROUNDS, playFiles } from './netlab/files/play.ts';
import { HOMELAB_ROUNDS, playHomelab } from './netlab/homelab/play.ts';
import { findRounds } from './netlab/share-rounds.ts';
import { Lab } from './netlab/lab.ts';
import { playLibrary } from './netlab/library/play.ts';
import { describeFaults, parseRound } from './netlab/mixed/plan.ts';
import { playMixed } from './netlab/mixed/play.ts';
import { PIS_ROUNDS, playPis } from './netlab/pis/play.ts';
import { enterPrivateMounts } from './netlab/private-mounts.ts';
import { ADDRESS_ROUNDS } from './netlab/rounds/addresses.ts';
import { DISK_ROUNDS } from './netlab/rounds/disks.ts';
import { FLOATING_ROUNDS } from './netlab/rounds/floating.ts';
import { FLOATING_COMMAND_ROUNDS } from './netlab/rounds/floating-commands.ts';
import { FLOATING_FAULT_ROUNDS } from './netlab/rounds/floating-faults.ts';
import { LINK_ROUNDS } from './netlab/rounds/links.ts';
import { LOCAL_NAME_ROUNDS } from './netlab/rounds/local-names.ts';
import { MEMBER_ROUNDS } from './netlab/rounds/members.ts';
import { PROCESS_ROUNDS } from './netlab/rounds/processes.ts';
import { PUBLISHED_ROUNDS } from './netlab/rounds/published.ts';
import { PUSH_ROUNDS } from './netlab/rounds/pushes.ts';
import { RESTART_ROUNDS } from './netlab/rounds/restarts.ts';
import type { Round, Rounds } from './netlab/rounds/round.ts';
import { playSites, SITES_ROUNDS } from './netlab/sites/play.ts';
import { describeEvents, isBusy, isKind, ONLY_BUSY, parseEvent, planYear } from './netlab/year/plan.ts';
import { playYear } from './netlab/year/play.ts';

/**
 * Runs real agents in network namespaces and injects one fault per round. `npm run netlab -- --rounds N --seed S` picks
 * rounds at random, and `npm run netlab -- NAME...` runs the named ones. Requires root, bubblewrap, iproute2,
 * nftables, util-linux, e2fsprogs and xfsprogs.
 *
 * Database rounds run only by name, or by the start of their names: `npm run netlab -- pg redis-two --labs 3`. They
 * also require PostgreSQL or Redis. The `files` rounds run likewise, and require Python, curl and restic.
 * The `homelab` rounds require Docker with the stack, and the programs that `netlab/homelab/programs` names.
 * The round `pis` requires Debian 12 on x64 with Docker, BusyBox, zstd and qemu-user-static.
 * The `sites` rounds require Python, curl, PostgreSQL and restic. The round `patches` requires Docker, BusyBox, curl,
 * mmdebstrap, Python and zstd. The round `strangers` requires Docker with the stack, BusyBox, curl, Python and zstd.
 *
 * `npm run netlab -- mixed --seed S --minutes M` mixes faults of disks, power and network under writers to PostgreSQL,
 * Redis and a volume. `npm run netlab -- mixed full:pg-primary hang:address+cable:volume-copy` plays the named rounds.
 * With `--docker`, their dynos run in containers, which requires Docker with the stack. With `--fast`, the cluster
 * has `failover=fast`. With `--owner`, or a name such as `agent:all/worried`, a person types commands during the fault.
 *
 * `npm run netlab -- library --files N --hosts 1|2` takes a photo library through nights, a reboot and a fire. It
 * requires Python, curl and restic, and with `--docker` also Docker with the stack.
 *
 * `npm run netlab -- year --seed S` plays 66 everyday events, and `year-docker` a few of them with containers.
 * `npm run netlab -- year reboot:pc@30 switch@90` plays the named events. Both require Python, curl and PostgreSQL.
 * `year-busy` plays only the six events that make hosts busy. Those also require cgroups, bindfs and restic.
 */
const ROUNDS: Rounds = {
  ...LINK_ROUNDS,
  ...PROCESS_ROUNDS,
  ...PUBLISHED_ROUNDS,
  ...ADDRESS_ROUNDS,
  ...FLOATING_ROUNDS,
  ...FLOATING_COMMAND_ROUNDS,
  ...FLOATING_FAULT_ROUNDS,
  ...DISK_ROUNDS,
  ...LOCAL_NAME_ROUNDS,
  ...MEMBER_ROUNDS,
  ...PUSH_ROUNDS,
  ...RESTART_ROUNDS,
};
const DATA_ROUNDS = [...DATABASE_ROUNDS, ...FILES_ROUNDS, ...HOMELAB_ROUNDS, ...PIS_ROUNDS, ...SITES_ROUNDS];
const SETTLE_MS = 90_000;
/** How long `kith doctor` may keep reporting recent events, such as crashes. */
const DOCTOR_MS = 60_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '10' },
    seed: { type: 'string', default: `${Date.now() % 100_000}` },
    hosts: { type: 'string' },
    files: { type: 'string', default: '1000000' },
    owner: { type: 'boolean', default: false },
    labs: { type: 'string', default: '1' },
    minutes: { type: 'string' },
    events: { type: 'string' },
    kinds: { type: 'string' },
    fast: { type: 'boolean', default: false },
    logs: { type: 'string' },
    docker: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
});

const named = positionals.filter((name) => Object.hasOwn(ROUNDS, name));
const isMixed = positionals[0] === 'mixed';
const isLibrary = positionals[0] === 'library';
const hostCount = Number(values.hosts ?? (isLibrary ? 2 : 3));
const isYear = ['year', 'year-busy', 'year-docker'].includes(positionals[0] ?? '');
const kinds: readonly string[] | undefined =
  values.kinds?.split(',') ?? (positionals[0] === 'year-busy' ? ONLY_BUSY : undefined);
const unknown = unknownNames();
const badCount = (['labs', 'events', 'files'] as const).find(
  (flag) => !/^[1-9]\d*$/.test(values[flag] ?? '1'),
);
if (values.list) {
  for (const [name, { about }] of Object.entries(ROUNDS))
    process.stdout.write(`${name.padEnd(24)} ${about}\n`);
  for (const { name, hosts, round } of DATA_ROUNDS)
    process.stdout.write(`${name.padEnd(24)} ${round.about} (${hosts} hosts)\n`);
  process.stdout.write(`\n${describeFaults()}\n${describeEvents()}`);
} else if ((isMixed || isYear) && unknown.length > 0) {
  process.stderr.write(`Cannot play "${unknown[0]}".\n${isYear ? describeEvents() : describeFaults()}`);
  process.exitCode = 2;
} else if (unknown.length > 0) {
  process.stderr.write(
    `Unknown round "${unknown[0]}". Available rounds: ${Object.keys(ROUNDS).join(', ')}, pg, redis, files, homelab, pis, sites, patches, strangers, library, mixed, year, year-busy, year-docker. See --list\n`,
  );
  process.exitCode = 2;
} else if (badCount !== undefined) {
  process.stderr.write(`Expected a positive number for --${badCount}, got "${values[badCount]}"\n`);
  process.exitCode = 2;
} else if (!(Number(values.minutes ?? 1) > 0)) {
  process.stderr.write(`Expected a positive number for --minutes, got "${values.minutes}"\n`);
  process.exitCode = 2;
} else if (isLibrary && hostCount !== 1 && hostCount !== 2) {
  process.stderr.write(`Expected 1 or 2 for --hosts, got "${values.hosts}"\n`);
  process.exitCode = 2;
} else if (process.getuid?.() !== 0) {
  process.stderr.write('The lab requires root to create network namespaces\n');
  process.exitCode = 2;
} else if (isLibrary) {
  enterPrivateMounts();
  const options = {
    files: Number(values.files),
    hosts: hostCount,
    hasDocker: values.docker,
    logs: values.logs,
  };
  process.exitCode = (await playLibrary(options)) ? 0 : 1;
} else if (isYear) {
  enterPrivateMounts();
  const options = {
    seed: Number(values.seed),
    minutes: Number(values.minutes ?? Infinity),
    logs: values.logs,
    hasDocker: values.docker || positionals[0] === 'year-docker',
  };
  const count = values.events === undefined ? undefined : Number(values.events);
  const chosen = positionals.slice(1).flatMap((name) => parseEvent(name) ?? []);
  const events = chosen.length > 0 ? chosen : planYear({ ...options, count, kinds: kinds?.filter(isKind) });
  const busy = events.find(({ kind }) => isBusy(kind));
  if (options.hasDocker && busy !== undefined) {
    process.stderr.write(
      `Cannot play "${busy.kind}" with Docker, whose containers escape a lab host's limits. Play it without Docker\n`,
    );
    process.exitCode = 2;
  } else process.exitCode = (await playYear(events, options)) ? 0 : 1;
} else if (isMixed) {
  enterPrivateMounts();
  const rounds = positionals.slice(1).flatMap((name) => parseRound(name) ?? []);
  const options = {
    seed: Number(values.seed),
    minutes: Number(values.minutes ?? 10),
    logs: values.logs,
    hasDocker: values.docker,
    pace: values.fast ? 'fast' : 'patient',
    hosts: hostCount,
    hasOwner: values.owner,
  } as const;
  process.exitCode = (await playMixed(rounds, options)) === 0 ? 0 : 1;
} else {
  enterPrivateMounts();
  const status = positionals.length === 0 || named.length > 0 ? await play() : 0;
  process.exitCode = Math.max(status, await playNamedData());
}

function unknownNames(): readonly string[] {
  const rest = positionals.slice(1);
  if (isLibrary) return rest;
  if (isMixed) return rest.filter((name) => parseRound(name) === null);
  if (isYear)
    return [
      ...rest.filter((name) => parseEvent(name) === null),
      ...(kinds ?? []).filter((kind) => !isKind(kind)),
    ];
  return positionals.filter((name) => !named.includes(name) && findRounds(DATA_ROUNDS, name).length === 0);
}

async function playNamedData(): Promise<number> {
  const databases = positionals.flatMap((word) => findRounds(DATABASE_ROUNDS, word));
  const files = positionals.flatMap((word) => findRounds(FILES_ROUNDS, word));
  const programs = positionals.flatMap((word) => findRounds(HOMELAB_ROUNDS, word));
  const sites = [...new Set(positionals.flatMap((word) => findRounds(SITES_ROUNDS, word)))];
  const hasPis = positionals.includes('pis');
  const count = databases.length + files.length + programs.length + sites.length + Number(hasPis);
  if (count === 0) return 0;
  const options = { seed: Number(values.seed), labs: Number(values.labs), logs: values.logs };
  process.stdout.write(`Seed ${options.seed}, ${count} rounds\n`);
  const failed =
    (await playDatabases(databases, options)) +
    (await playFiles(files, options)) +
    (await playHomelab(programs, options)) +
    (await playSites(sites, options)) +
    (hasPis ? await playPis(options) : 0);
  process.stdout.write(`${count - failed} passed, ${failed} failed\n`);
  return failed === 0 ? 0 : 1;
}

async function play(): Promise<number> {
  const seed = Number(values.seed);
  process.stdout.write(`Seed ${seed}, ${hostCount} hosts\n`);
  await using lab = await Lab.open({ hosts: hostCount, seed });
  const names = named.length > 0 ? named : drawNames(lab, Number(values.rounds));
  let failed = 0;
  for (const name of names) if (!(await playRound(lab, name, ROUNDS[name] as Round))) failed += 1;
  if (values.logs !== undefined) lab.saveLogs(values.logs);
  process.stdout.write(`${names.length - failed} passed, ${failed} failed\n`);
  return failed === 0 ? 0 : 1;
}

function drawNames(lab: Lab, count: number): readonly string[] {
  const names = Object.keys(ROUNDS).filter((name) => ROUNDS[name]?.isFinal !== true);
  return Array.from({ length: count }, () => names[Math.floor(lab.draw() * names.length)] ?? 'calm');
}

async function playRound(lab: Lab, name: string, round: Round): Promise<boolean> {
  const load = loadavg()[0]?.toFixed(1);
  lab.askers.take();
  const writtenBefore = lab.writers.acknowledged.size;
  const problems: string[] = [];
  try {
    problems.push(...(await round.run(lab)));
  } catch (error) {
    problems.push(error instanceof Error ? error.message : String(error));
  }
  await lab.network.lose([]);
  const during = lab.askers.take();
  // `settle` reports peers that stay away.
  const [aliveMs] = await Promise.all([allAlive(lab.hosts).catch(() => null), lab.writers.pause()]);
  const deployed = lab.writers.takeDeployed();
  const { ms, problems: unsettled } = await settle(lab.hosts, lab.writers.acknowledged, SETTLE_MS);
  const settledAt = performance.now();
  await lab.hold(2_000);
  // Ignore requests that started before the cluster settled.
  const after = lab.askers.take().filter(({ at, ms: took }) => at - took > settledAt);
  problems.push(
    ...unsettled,
    ...(await lostDeploys(lab.hosts, deployed)),
    ...(await verifyReleases(lab.hosts).catch((error: unknown) => [String(error)])),
    ...(await doctorSays(lab.hosts, DOCTOR_MS).catch((error: unknown) => [String(error)])),
  );
  if (failures(after) > 0) problems.push(`Requests failed after the cluster settled: ${describe(after)}`);
  if (round.failsNothing && failures(during) > 0) problems.push(`Requests failed: ${describe(during)}`);
  const refused = lab.writers.takeRefused();
  const written = lab.writers.acknowledged.size - writtenBefore;
  await lab.writers.tidy(lab.first).catch((error: unknown) => problems.push(String(error)));
  lab.writers.resume();
  process.stdout.write(
    `${problems.length === 0 ? 'ok    ' : 'FAILED'} ${name}: ` +
      `${aliveMs === null ? 'not all alive' : `alive after ${seconds(aliveMs)}`}, settled ${seconds(ms)} later; ` +
      `requests ${describe(during)}; ${written} writes and ${deployed.length} deploys kept, ${refused.length} refused; load ${load}\n`,
  );
  for (const problem of problems) process.stdout.write(`         ${problem}\n`);
  for (const reason of new Set(refused.map(withoutBuildOutput)))
    process.stdout.write(`         refused: ${reason}\n`);
  return problems.length === 0;
}

/** The CLI marks its error with an arrow. */
function withoutBuildOutput(reason: string): string {
  return /› +(.*)/.exec(reason)?.[1] ?? reason;
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

function failures(answers: readonly Answer[]): number {
  return answers.filter(({ status }) => status !== 200).length;
}

/** Summarizes the failed requests, their reasons, and the slowest response time. */
function describe(answers: readonly Answer[]): string {
  const reasons = Map.groupBy(
    answers.filter(({ status }) => status !== 200),
    ({ host, said, status }) => `${said || status} at ${host.name}`,
  );
  const slowest = Math.max(0, ...answers.map(({ ms }) => ms));
  const why = [...reasons].map(([reason, list]) => `${list.length}x ${reason}`).join(', ');
  return `${failures(answers)} of ${answers.length} failed${why === '' ? '' : ` (${why})`}, slowest ${slowest} ms`;
}
