import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseImageName } from '../../../../src/lib/names/image-name.ts';
import { Field } from '../compose/file/field.ts';
import { loadProject } from '../compose/file/project.ts';
import { readLocalText } from '../compose/file/read-local.ts';
import { parseLayers } from '../compose/file/layers.ts';
import { planProject } from '../compose/plan/plan-project.ts';
import type { Plan, ServicePlan } from '../compose/plan/plan-types.ts';
import type { ConfigVars } from '../config-vars.ts';
import { UsageError } from '../../line/cli-error.ts';
import { localZone } from '../../../../src/dynos/schedule/local-zone.ts';
import type { Consent } from '../compose/consent.ts';
import { exampleFor, readQuestions, type Answers, type Question } from './questions.ts';
import { currentZone } from './current-zone.ts';

/** The `x-kith` block of a Compose file in `services/catalogue/`. */
export type CatalogueEntry = {
  readonly name: string;
  readonly summary: string;
  readonly source: string;
  /** Variables to generate. Each is also a config var of a service, from which later runs read it. */
  readonly secrets: readonly string[];
  /** The secret that the administrator signs in with. */
  readonly password: string | null;
  readonly notes: readonly string[];
  readonly asks: readonly Question[];
  /** Volumes whose files the program can make again. They get no backups. */
  readonly caches: readonly string[];
  /** Cannot be installed without the rule `allow`. Other entries get it only in new installations. */
  readonly private: boolean;
  /** A new installation at `APP.local` redirects to HTTPS. Not for programs whose clients cannot install a root, such as TVs. */
  readonly https: boolean;
  /** Kinds of consent that the program usually works without. Kith never asks for them, so only `--allow` grants them. */
  readonly optional: readonly string[];
};

export type EntrySettings = Consent & {
  /** A missing answer is replaced by an example. */
  readonly answers?: Answers;
  readonly project?: string;
  readonly url?: string | null;
  readonly mirror?: string | null;
  /** The config vars of the apps that are already installed. */
  readonly known?: ConfigVars;
  /** An installation's files and variables, instead of the entry's file alone. */
  readonly kept?: { readonly dir: string; readonly files: readonly string[]; readonly variables: ConfigVars };
};

/** The service that users open. Its app has the project's name. */
export const MAIN_SERVICE = 'app';
/** Plans an entry as a new installation with consent. */
export const AS_INSTALLED: Consent = { isLegacy: false, allows: () => true };
/** Dynos are admitted, because such programs call each other. */
export const AT_HOME = 'home,dynos';
export const CATALOGUE_FOLDER = join(import.meta.dirname, '../../../../services/catalogue');
const SECRET_BYTES = 20;

export function entryNames(): readonly string[] {
  return readdirSync(CATALOGUE_FOLDER)
    .map((file) => basename(file, '.yaml'))
    .sort();
}

/** @param project the installation's name, for commands in the notes */
export function readEntry(name: string, project = name): CatalogueEntry {
  if (!entryNames().includes(name))
    throw new UsageError(`Unknown service "${name}"`, `Available services: ${entryNames().join(', ')}`);
  const about = new Field(parseLayers(readLocalText(fileOf(name)), name)[0]?.tree).get('x-kith');
  return {
    name,
    summary: about.get('summary').mustText(),
    source: about.get('source').mustText(),
    secrets: about.get('secrets').texts(),
    password: about.get('password').text(),
    asks: readQuestions(about.get('asks')),
    caches: about.get('caches').texts(),
    private: about.get('private').flag() === true,
    https: about.get('https').flag() === true,
    optional: about.get('optional').texts(),
    notes: about
      .get('notes')
      .texts()
      .map((note) => note.replaceAll(/\$\{COMPOSE_PROJECT_NAME\}/g, project)),
  };
}

export function planEntry(
  { name, secrets, asks, optional, private: isPrivate }: CatalogueEntry,
  { project = name, url, mirror, known = {}, answers = {}, kept, ...consent }: EntrySettings = {},
): Plan {
  const { origin, host, hostname, protocol } = new URL(url ?? `http://${project}.localhost`);
  const variables = new Map([
    ['TZ', known['TZ'] ?? currentZone(localZone())],
    ...Object.entries(kept?.variables ?? {}),
    ['URL', origin],
    ['URL_HOST', host],
    ['URL_HOSTNAME', hostname],
    ['URL_SCHEME', protocol.slice(0, -1)],
    ['URL_IS_HTTPS', String(protocol === 'https:')],
    ['URL_IS_HTTP', String(protocol === 'http:')],
    ...asks.map((ask) => [ask.name.toUpperCase(), answers[ask.name] ?? exampleFor(ask)] as const),
    ...secrets.map((key) => [key, kept?.variables[key] ?? known[key] ?? newSecret()] as const),
  ]);
  const plan = planProject(
    loadProject({
      name: project,
      dir: CATALOGUE_FOLDER,
      files: [fileOf(name)],
      ...kept,
      variables,
      unset: new Set(),
    }),
    // Older agents and projects cannot have privileges, and `--allow all` must still install the entry there.
    {
      ...consent,
      allows: (wish) =>
        consent.allows?.(wish) === true && (consent.isLegacy === false || !optional.includes(wish.kind)),
    },
  );
  const services = plan.services
    .map((service) => (mirror ? fromMirror(service, mirror) : service))
    .map((service) => (isPrivate ? keptAtHome(service) : service));
  const wishes = plan.wishes.filter((wish) => !optional.includes(wish.kind) || plan.granted.includes(wish));
  return { ...plan, services, wishes };
}

function keptAtHome(service: ServicePlan): ServicePlan {
  return service.type === 'web' ? { ...service, rules: { ...service.rules, allow: AT_HOME } } : service;
}

/** Replaces the registry and keeps the path, as pull-through caches expect. */
function fromMirror(service: ServicePlan, mirror: string): ServicePlan {
  if (service.source.tag !== 'image') return service;
  const { repository, reference } = parseImageName(service.source.image);
  return {
    ...service,
    source: { ...service.source, image: parseImageName(`${mirror}/${repository}:${reference}`).text },
  };
}

export function newSecret(): string {
  return randomBytes(SECRET_BYTES).toString('hex');
}

export function fileOf(name: string): string {
  return join(CATALOGUE_FOLDER, `${name}.yaml`);
}
