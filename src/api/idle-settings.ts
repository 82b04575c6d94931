/*
 * Kith stores a setting even if it cannot apply it yet, because scripts set things in any order. These tables say what
 * each setting needs, so that answers and pushes can name those that do nothing. A new setting must get a row.
 */
import { DEFAULT_SIZE } from '../dyno-sizes.ts';
import type { ProcessType } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import type { App } from '../ledger/apps/app-types.ts';
import { listens } from '../ledger/apps/generation.ts';
import { networkModeOf } from '../ledger/containers/network-mode.ts';
import { checksOf } from '../ledger/health-checks/checks-of.ts';
import { currentSlug } from '../ledger/releases/current-release.ts';
import type { SlugRef } from '../ledger/releases/release-types.ts';
import { hasLogin } from '../ledger/traffic/openings.ts';
import { ONE_OFF_TYPES } from '../ledger/jobs/one-off-types.ts';
import { SETTING_NAMES } from './dynos/container.ts';
import type { ContainerChange } from './endpoints/containers.ts';
import type { RULE_KEYS } from './routing/parse-rule.ts';
import { SHUTDOWN_MS, SHUTDOWN_STOP_MS } from '../ledger/containers/slug-timeouts.ts';
import { containerRulesOf } from '../ledger/containers/container-of.ts';
import { ownLimitsOf } from '../lib/limits/own-limits.ts';
import { PROCESS_PORT_MIN, slugPortOf } from '../ledger/containers/slug-port.ts';

type Case = {
  readonly app: App;
  readonly type: ProcessType;
  /** Null before the first deploy. */
  readonly slug: SlugRef | null;
  readonly peers: readonly PeerStatus[];
};

/** Completes "KEY has no effect". Null if the need is met, or may still be. */
type Need = (found: Case, key: string) => string | null;
type Needs<Name extends string> = Readonly<Record<Name, readonly Need[]>>;

const WEB = 'web' as ProcessType;

const image: Need = ({ app, slug }) =>
  isPushed(slug) ? `, because ${app.name} does not run an image` : null;

const lasting: Need = ({ app, type }) =>
  ONE_OFF_TYPES.includes(type) && !app.formation.has(type) ? ' on one-off dynos' : null;

const declared: Need = ({ app, type, slug }) =>
  slug === null || Object.hasOwn(slug.processTypes, type)
    ? null
    : `, because ${app.name} has no process type "${type}"`;

const setForSlug: Need = ({ app, type, slug }) =>
  isPushed(slug) && slugPortOf(app, type) === undefined
    ? `, because it was set for an image. To apply it: kith ps:set ${type} port=${app.containers.get(type)?.settings.port} -a ${app.name}`
    : null;

const bindable: Need = ({ app, type, slug, peers }) => {
  const host = peers.find(({ facts }) => facts?.runtime === 'process')?.facts?.name;
  return isPushed(slug) && host !== undefined && (slugPortOf(app, type) ?? Infinity) < PROCESS_PORT_MIN
    ? ` on "${host}", because a port below ${PROCESS_PORT_MIN} needs Docker`
    : null;
};

const unshared: Need = ({ app, type, slug }) =>
  !isPushed(slug) && ['host', 'sidecar'].includes(networkModeOf(app.containers.get(type)).tag)
    ? ' in a shared network'
    : null;

const port: Need = ({ app, type, slug }) =>
  !isPushed(slug) ||
  listens(app, type) ||
  checksOf(app, slug, type).checks.some(({ probe }) => probe.tag === 'http')
    ? null
    : `, because Kith waits for no port of ${type}`;

const sidecar: Need = ({ app, type }) =>
  ONE_OFF_TYPES.includes(type) || networkModeOf(app.containers.get(type)).tag === 'sidecar'
    ? null
    : ' without network=APP';

const ownNetwork: Need = ({ app, type }) =>
  networkModeOf(app.containers.get(type)).tag === 'sidecar'
    ? ', because a sidecar has the names of the dyno whose network it uses'
    : null;

const unsized: Need = ({ app, type }) =>
  app.containers.get(type)?.settings.isSized === true ? ' until you set sized=false' : null;

const defaultSize: Need = ({ app, type }) => {
  const size = app.formation.get(type)?.size ?? DEFAULT_SIZE.name;
  return size === DEFAULT_SIZE.name
    ? null
    : ` with the size ${size}. To change that: kith ps:type ${type}=basic -a ${app.name}`;
};

const login: Need = ({ app }) => (hasLogin(app.routing) ? null : ' without a login');

function rule(name: (key: string) => string): Need {
  return ({ app }, key) => (app.routing.has(name(key)) ? null : ` without ${name(key)}`);
}

const LIMIT = [image, unsized, defaultSize];

export const CONTAINER_NEEDS: Needs<Exclude<keyof ContainerChange, 'boot_fallback'>> = {
  port: [port, setForSlug, bindable],
  loopback: [port, unshared],
  user: [image],
  root: [image],
  cap_drop: [image],
  privileges: [image],
  entrypoint: [image],
  working_dir: [image],
  hostname: [image, ownNetwork],
  domainname: [image, ownNetwork],
  extra_hosts: [image],
  docker_defaults: [image],
  offline: [image],
  tunnel: [image, sidecar],
  init: [image],
  stop_signal: [image],
  stop_timeout: [lasting],
  boot_timeout: [lasting, port],
  sized: [image],
  memory_mib: LIMIT,
  reserved_mib: LIMIT,
  cpus: LIMIT,
  pids: LIMIT,
  shm_mib: [image],
  files: [image],
};

/** The router applies those without needs by itself, before it looks for a dyno. */
export const RULE_NEEDS: Needs<(typeof RULE_KEYS)[number]> = {
  allow: [],
  deny: [],
  'basic-auth:USER': [],
  'forward-auth': [],
  'auth-headers': [rule(() => 'forward-auth')],
  exempt: [login],
  timeout: [declared],
  idle: [declared],
  keepalive: [declared],
  buffering: [declared],
  compression: [declared],
  'header:NAME': [declared],
  'remove-headers': [declared],
  'redirect:DOMAIN': [],
  'path:DOMAIN/PATH': [],
  protocol: [declared],
  'https-port': [image, declared],
  'port:PORT': [image, declared],
  'allow:PORT': [rule((key) => key.replace('allow', 'port'))],
};

export function idleContainerSettings(
  app: App,
  type: ProcessType,
  peers: readonly PeerStatus[],
  slug: SlugRef | null = currentSlug(app),
): readonly string[] {
  const container = app.containers.get(type);
  if (container === undefined) return [];
  const { settings, mayBeRoot, privileges = [], files } = container;
  const names = [
    ...Object.entries(SETTING_NAMES).flatMap(([name, field]) =>
      settings[field] === undefined ? [] : [name],
    ),
    ...(mayBeRoot ? ['root'] : []),
    ...(privileges.length > 0 ? ['privileges'] : []),
    ...(files.size > 0 ? ['files'] : []),
  ];
  return idle(
    { app, type, slug, peers },
    names,
    (name) => CONTAINER_NEEDS[name as keyof typeof CONTAINER_NEEDS],
  ).map((note) => `The setting ${note}`);
}

export function idleAtShutdown(stopSeconds: number, hosts: number): readonly string[] {
  const secondsMin = SHUTDOWN_STOP_MS / 1_000;
  if (stopSeconds <= secondsMin) return [];
  const step = hosts === 1 ? 'scale them to 0' : 'run `kith peers:drain HOST`';
  return [
    `A host that shuts down waits ${secondsMin} to ${SHUTDOWN_MS / 1_000} s for its dynos. To be sure of ${stopSeconds} s, ${step} first`,
  ];
}

export function idleSize(app: App, type: ProcessType): readonly string[] {
  const [slug, size] = [currentSlug(app), app.formation.get(type)?.size ?? DEFAULT_SIZE.name];
  if (slug === null || ownLimitsOf(containerRulesOf(app, type, slug), size) === null) return [];
  return [
    `The size ${size} has no effect, because ${type} is unsized. To apply it: kith ps:set ${type} sized=true -a ${app.name}`,
  ];
}

export function idleRules(app: App): readonly string[] {
  const kindOf = (key: string): string => key.replace(/:.*/s, ':');
  const needs = new Map(Object.entries(RULE_NEEDS).map(([key, each]) => [kindOf(key), each]));
  const found = { app, type: WEB, slug: currentSlug(app), peers: [] };
  return idle(found, [...app.routing.keys()], (key) => needs.get(kindOf(key)) ?? []);
}

export function idleCheck(app: App, type: ProcessType): readonly string[] {
  const names = typeof app.checks.get(type) === 'object' ? ['A health check'] : [];
  return idle({ app, type, slug: currentSlug(app), peers: [] }, names, () => [lasting]);
}

/** What a new build cannot use: settings that came before it, and app.json's entries for types that it lacks. */
export function idleInBuild(app: App, slug: SlugRef): readonly string[] {
  const inAppJson = (field: string, entries: object = {}): readonly string[] =>
    Object.keys(entries).flatMap((type) =>
      idle({ app, type: type as ProcessType, slug, peers: [] }, [`"${field}.${type}" in app.json`], () =>
        field === 'healthchecks' ? [lasting, declared] : [declared],
      ),
    );
  const types = isPushed(slug) ? [...app.containers.keys()] : [];
  return [
    ...types.flatMap((type) => idleContainerSettings(app, type, [], slug).map((note) => `${type}: ${note}`)),
    ...inAppJson('healthchecks', slug.checks),
    ...inAppJson('formation', slug.setup?.formation),
  ];
}

function idle(
  found: Case,
  keys: readonly string[],
  needsOf: (key: string) => readonly Need[],
): readonly string[] {
  return keys.flatMap((key) => {
    const [lack] = needsOf(key).flatMap((need) => need(found, key) ?? []);
    return lack === undefined ? [] : [`${key} has no effect${lack}`];
  });
}

function isPushed(slug: SlugRef | null): boolean {
  return slug !== null && slug.format !== 'image';
}
