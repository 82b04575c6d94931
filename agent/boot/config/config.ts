import { isIP, isIPv6 } from 'node:net';
import { homedir, hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { PlatformError } from '../../../src/errors.ts';
import { STACK_IMAGE } from '../../../src/api/stack.ts';
import { type Advertised, parseAdvertise } from './advertise.ts';
import { readConfigFile, type ConfigFile } from './config-file.ts';
import {
  parseHome,
  parseRouterProcesses,
  parseSwitch,
  parseTrustProxy,
  parseUpgrades,
  parseWebPorts,
} from '../../../src/lib/settings/host-settings.ts';
import { STEADY_MS } from '../../../src/outcomes/limits.ts';
import { conflictingKeys } from '../../../src/lib/text/overridden.ts';
import { parseSizeMiB } from '../../../src/lib/text/parse-size.ts';

export const DYNO_DISK_MIB = 20_480;

export type RuntimeChoice = 'auto' | 'docker' | 'process';

/** The agent's settings, merged from flags, environment, config file and defaults. */
export type AgentConfig = {
  /** Absolute path of the data directory. */
  readonly dir: string;
  /** Listen address. `::` means all addresses, `0.0.0.0` all IPv4 addresses. */
  readonly host: string;
  /** Addresses to announce to other peers. If empty, the interface addresses are announced. */
  readonly advertise: readonly Advertised[];
  /** Ports; 0 picks a free one. */
  readonly http: number;
  /** An optional second port for apps, for HTTPS. */
  readonly https: number | null;
  /** False if this host leaves the cluster's ports for apps to another program. */
  readonly takesWebPorts: boolean;
  /** Addresses and ranges of proxies in front of the router, in the format `Proxies` accepts. */
  readonly trustProxy: readonly string[] | null;
  /** The addresses and ranges that count as at home, besides this host and its containers. Null for all private ones. */
  readonly home: readonly string[] | null;
  /** True if the owner has not set `home`, not even to auto. On a rented server, the provider's network is then left out. */
  readonly guessesHome?: boolean;
  /** False if the API and the dashboard answer only at home. */
  readonly isApiPublic: boolean;
  readonly routerProcesses: number;
  readonly api: number;
  readonly mesh: number;
  readonly runtime: RuntimeChoice;
  /** Base image for containers. Any image other than Kith's own is pulled from its registry. */
  readonly stackImage: string;
  /** Invite token, used only on the first start. */
  readonly join: string | null;
  /** Whether a cluster that this host founds has the protection policy on. */
  readonly foundsWithPolicy: boolean;
  /** This host's name in `kith peers`. */
  readonly name: string;
  /** Every app is also served as APP.<domain>. */
  readonly domain: string | null;
  /** Disk space allowed for slugs, layers and git histories that other peers also store. */
  readonly diskBudgetMiB: number;
  /** Disk limit per container dyno, if the Engine can enforce one. 0 means unlimited. */
  readonly dynoDiskMiB: number;
  /** At a backup site: where it keeps the backups of its offices. Null for the data directory. */
  readonly backupDir: string | null;
  /** At a backup site: the space for each office. Null for most of the disk. */
  readonly backupQuotaMiB: number | null;
  /** False if this host opts out of `kith upgrade`. */
  readonly takesUpgrades: boolean;
  /** How long a new version may take to come up. */
  readonly upgradeWaitMs: number;
  /** How long a release's dynos must stay up before it is live. */
  readonly steadyMs: number;
  readonly logLevel: string;
  /** Another data directory that the config file names, which comes too late. */
  readonly idleDir?: string;
};

/** Each key is both a flag and a config file key. `env` is the matching environment variable. `help` ends with the default in brackets. */
const SETTINGS = {
  data: { env: 'KITH_DATA', help: 'data directory [/var/lib/kith for root, otherwise ~/.local/share/kith]' },
  host: { env: 'KITH_HOST', help: 'address to listen on [::, all IPv4 and IPv6 addresses]' },
  advertise: {
    env: 'KITH_ADVERTISE',
    help: "addresses at which other peers reach this host, as HOST or HOST:PORT [this host's addresses]",
  },
  http: { env: 'KITH_HTTP', help: 'port for apps, over HTTP and TLS [8001]' },
  https: { env: 'KITH_HTTPS', help: 'optional second port for apps, such as 443' },
  'web-ports': {
    env: 'KITH_WEB_PORTS',
    help: "on, or off to leave the cluster's ports for apps, such as 80, to another program [on]",
  },
  'trust-proxy': {
    env: 'KITH_TRUST_PROXY',
    help: 'addresses and ranges of proxies in front of this peer, or "none"',
  },
  home: {
    env: 'KITH_HOME_NETWORKS',
    help: 'addresses and ranges that count as at home, "none", or auto for all private networks [auto, without a provider\'s network]',
  },
  'public-api': {
    env: 'KITH_PUBLIC_API',
    help: 'on, or off to let the dashboard, the API and git answer only at home [on]',
  },
  'router-processes': {
    env: 'KITH_ROUTER_PROCESSES',
    help: 'number of processes that serve requests to apps, from 1 to 16 [1]',
  },
  api: { env: 'KITH_API', help: 'port for the API, git and the CLI [5001]' },
  mesh: { env: 'KITH_MESH', help: 'port for other peers; the router uses this port plus 1000 [6001]' },
  runtime: {
    env: 'KITH_RUNTIME',
    help: 'docker, process, or auto, which uses Docker if it has the stack image [auto]',
  },
  'stack-image': {
    env: 'KITH_STACK_IMAGE',
    help: `base image for containers; a custom image is pulled from its registry [${STACK_IMAGE}]`,
  },
  join: { env: 'KITH_JOIN', help: 'invite token for the cluster to join' },
  protection: {
    env: 'KITH_PROTECTION',
    help: 'on, or off to start a new cluster without automatic copies and backups [on]',
  },
  name: { env: 'KITH_NAME', help: 'name of this host in `kith peers` [the hostname]' },
  domain: { env: 'KITH_DOMAIN', help: 'serve apps at APP.DOMAIN as well as APP.localhost' },
  'disk-budget': {
    env: 'KITH_DISK_BUDGET',
    help: 'disk space in MiB for slugs that other peers also store [10240]',
  },
  'dyno-disk': {
    env: 'KITH_DYNO_DISK',
    help: 'disk limit per dyno in MiB, if Docker can enforce it; 0 for no limit [20480]',
  },
  'backup-dir': {
    env: 'KITH_BACKUP_DIR',
    help: 'at a backup site, the directory for the backups of other clusters [the data directory]',
  },
  'backup-quota': {
    env: 'KITH_BACKUP_QUOTA',
    help: 'at a backup site, the space for each cluster, such as 500G or 2T [80% of the disk]',
  },
  upgrades: { env: 'KITH_UPGRADES', help: 'on, or off to keep this host out of `kith upgrade` [on]' },
  'upgrade-wait': {
    env: 'KITH_UPGRADE_WAIT',
    help: 'seconds for a new version to come up before this host goes back [120]',
  },
  'steady-seconds': {
    env: 'KITH_STEADY_SECONDS',
    help: `seconds that new dynos must stay up before their release is live [${STEADY_MS / 1_000}]`,
  },
  'log-level': {
    env: 'KITH_LOG_LEVEL',
    help: 'trace, debug, info, warn, error or silent [info; warn in a terminal]',
  },
} as const;

type Setting = keyof typeof SETTINGS;

/** What `kith agent --help` and the manual list. */
export const AGENT_SETTINGS = [
  ...Object.entries(SETTINGS).map(([flag, setting]) => ({ flag, ...setting })),
  {
    flag: 'config',
    env: 'KITH_CONFIG',
    help: 'JSON file with these settings as keys [kith.json in the data directory]',
  },
] as const;

export const AGENT_USAGE = [
  'Usage: kith agent [--SETTING VALUE]...',
  '',
  'Defaults are in brackets, environment variables in parentheses. Port 0 picks a free port.',
  '',
  ...AGENT_SETTINGS.map(({ flag, env, help }) => `  --${flag.padEnd(16)} ${help} (${env})`),
].join('\n');

/** Precedence: flags, environment, config file, defaults. Throws `bad_request` naming the invalid setting. */
export function readConfig(argv: readonly string[], env: NodeJS.ProcessEnv, logLevel = 'info'): AgentConfig {
  const flags = readFlags(argv);
  mustNotRepeat(flags);
  const dir = findDataDir(argv, env);
  const named = flags['config']?.[0] ?? env['KITH_CONFIG'];
  const known = Object.keys(SETTINGS);
  const file =
    named === undefined
      ? {
          ...readConfigFile(join(dir, 'config.json'), known, 'optional'),
          ...readConfigFile(join(dir, 'kith.json'), known, 'optional'),
        }
      : readConfigFile(named, known, 'required');
  const get = (setting: Setting): string | null => {
    const fromEnv = env[SETTINGS[setting].env];
    // The CLI also reads KITH_HOST, as an API address with a port or scheme. Only a bare address is for the agent.
    const isOurs =
      setting !== 'host' || (fromEnv !== undefined && (isIPv6(fromEnv) || !/:\d+$|\//.test(fromEnv)));
    return (
      flags[setting]?.[0] ??
      (isOurs && fromEnv !== undefined && fromEnv !== '' ? fromEnv : null) ??
      file[setting]?.() ??
      null
    );
  };
  const https = get('https');
  const idleDir = dirIn(file) ?? dir;
  return {
    dir,
    ...(idleDir !== dir && { idleDir }),
    host: get('host') ?? '::',
    advertise: parseAdvertise(get('advertise') ?? ''),
    http: parsePort('http', get('http') ?? '8001'),
    https: https === null ? null : parsePort('https', https),
    takesWebPorts: parseWebPorts(get('web-ports') ?? 'on'),
    trustProxy: parseTrustProxy(get('trust-proxy') ?? '', isIP),
    home: parseHome(get('home') ?? 'auto', isIP),
    guessesHome: get('home') === null,
    isApiPublic: parseSwitch('public-api', get('public-api') ?? 'on'),
    routerProcesses: parseRouterProcesses(get('router-processes') ?? '1'),
    api: parsePort('api', get('api') ?? '5001'),
    mesh: parsePort('mesh', get('mesh') ?? '6001'),
    runtime: parseRuntime(get('runtime') ?? 'auto'),
    stackImage: parseImage(get('stack-image') ?? STACK_IMAGE),
    join: get('join'),
    foundsWithPolicy: parseSwitch('protection', get('protection') ?? 'on'),
    name: get('name') ?? hostname(),
    domain: get('domain'),
    diskBudgetMiB: parseMiB('disk-budget', get('disk-budget') ?? '10240'),
    // Heroku documents no limit. This default keeps one dyno from filling the host's disk.
    dynoDiskMiB: parseMiB('dyno-disk', get('dyno-disk') ?? String(DYNO_DISK_MIB)),
    backupDir: parseBackupDir(get('backup-dir')),
    backupQuotaMiB: parseBackupQuota(get('backup-quota')),
    takesUpgrades: parseUpgrades(get('upgrades') ?? 'on'),
    upgradeWaitMs: parseUpgradeWait(get('upgrade-wait') ?? '120'),
    steadyMs: parseSteadySeconds(get('steady-seconds')),
    logLevel: parseLogLevel(get('log-level') ?? logLevel),
  };
}

/** Ignores all other settings, because they may be meant for a newer version that is stored in the directory. */
export function findDataDir(argv: readonly string[], env: NodeJS.ProcessEnv): string {
  const { data } = parseArgs({
    args: [...argv],
    options: { data: { type: 'string' } },
    strict: false,
  }).values;
  return resolve(typeof data === 'string' ? data : (env['KITH_DATA'] ?? defaultDataDir()));
}

/** The CLI looks for the agent's socket in the same directory. */
export function defaultDataDir(): string {
  return process.getuid?.() === 0 ? '/var/lib/kith' : join(homedir(), '.local', 'share', 'kith');
}

function mustNotRepeat(flags: ReturnType<typeof readFlags>): void {
  const [repeated] = conflictingKeys(
    Object.entries(flags).flatMap(([flag, values = []]) => values.map((value) => [flag, value] as const)),
  );
  if (repeated === undefined) return;
  throw new PlatformError(
    'bad_request',
    `Cannot start the agent: --${repeated} takes one value, but got several`,
    {
      hint: "Give it once. Separate a list's entries with commas",
    },
  );
}

/** The value is never used, so an invalid one is accepted. */
function dirIn(file: ConfigFile): string | null {
  try {
    const text = file['data']?.() ?? null;
    return text === null ? null : resolve(text);
  } catch {
    return null;
  }
}

function readFlags(argv: readonly string[]): Partial<Record<string, readonly string[]>> {
  const options = Object.fromEntries(
    AGENT_SETTINGS.map(({ flag }) => [flag, { type: 'string', multiple: true } as const]),
  );
  try {
    return parseArgs({ args: gatherAddresses(argv), options, allowPositionals: false }).values;
  } catch (cause) {
    const found = cause instanceof Error ? cause.message.split('. ')[0] : String(cause);
    throw new PlatformError('bad_request', `Cannot start the agent: ${found}`, { hint: AGENT_USAGE, cause });
  }
}

/** `--advertise` consumes all arguments up to the next flag. */
function gatherAddresses(argv: readonly string[]): string[] {
  const start = argv.indexOf('--advertise') + 1;
  if (start === 0) return [...argv];
  const next = argv.findIndex((arg, i) => i >= start && arg.startsWith('--'));
  const end = next === -1 ? argv.length : next;
  return end - start < 2
    ? [...argv]
    : [...argv.slice(0, start), argv.slice(start, end).join(','), ...argv.slice(end)];
}

function parsePort(setting: Setting, text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text) && port <= 65_535) return port;
  throw new PlatformError('bad_request', `Cannot use "${text}" as the ${setting} port`, {
    hint: 'Use a number from 0 to 65535; 0 picks a free port',
  });
}

function parseMiB(setting: Setting, text: string): number {
  if (/^\d{1,12}$/.test(text)) return Number(text);
  throw invalidValue(setting, text, 'Use a whole number of MiB, such as 10240');
}

function parseBackupDir(text: string | null): string | null {
  if (text === null || text.startsWith('/')) return text;
  throw invalidValue('backup-dir', text, 'Use an absolute path, such as /mnt/disk/kith');
}

function parseBackupQuota(text: string | null): number | null {
  if (text === null) return null;
  const quotaMiB = parseSizeMiB(text);
  if (quotaMiB !== null) return quotaMiB;
  throw invalidValue('backup-quota', text, 'Use a size with the unit M, G or T, such as 500G');
}

function parseUpgradeWait(text: string): number {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text) * 1_000;
  throw invalidValue('upgrade-wait', text, 'Use a number of seconds from 1 to 9999');
}

function parseSteadySeconds(text: string | null): number {
  if (text === null) return STEADY_MS;
  if (/^\d{1,4}$/.test(text)) return Number(text) * 1_000;
  throw invalidValue('steady-seconds', text, 'Use a number of seconds from 0 to 9999');
}

function parseRuntime(text: string): RuntimeChoice {
  if (text === 'auto' || text === 'docker' || text === 'process') return text;
  throw new PlatformError('bad_request', `Unknown runtime "${text}"`, {
    hint: 'Use auto, docker or process',
  });
}

function parseImage(text: string): string {
  if (/^[a-z0-9][\w./:-]*(?:@sha256:[0-9a-f]{64})?$/.test(text)) return text;
  throw new PlatformError('bad_request', `Cannot use "${text}" as the stack image`, {
    hint: 'Use the name of a container image, such as heroku/heroku:24',
  });
}

function parseLogLevel(text: string): string {
  if (['trace', 'debug', 'info', 'warn', 'error', 'silent'].includes(text)) return text;
  throw new PlatformError('bad_request', `Unknown log level "${text}"`, {
    hint: 'Use trace, debug, info, warn, error or silent',
  });
}

function invalidValue(setting: Setting, text: string, hint: string): PlatformError {
  return new PlatformError('bad_request', `Invalid value "${text}" for ${setting}`, { hint });
}
