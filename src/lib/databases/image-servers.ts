/* Database servers that run from images, as Compose files and the catalogue bring them. Their logins are in the images' usual vars. */
import { listedWords } from '../text/listed-words.ts';
import type { ProcessType } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { containerFilesOf } from '../../ledger/containers/container-of.ts';
import { fileKey } from '../../ledger/containers/container-types.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import type { Sealed } from '../../ledger/values.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { parseImageName } from '../names/image-name.ts';
import type { DatabaseEngine } from './engines.ts';

export type ImageEngine = Extract<DatabaseEngine, 'mysql' | 'postgresql'>;

/** `password` is null if it is random, or in a file that only the dyno can read. */
export type Account = { readonly user: string; readonly password: string | null };

export type ImageLogin = Account & {
  /** The database that the image creates at its first start, if any. */
  readonly database: string | null;
  /** The same account as `user`, unless the vars name a less powerful one. */
  readonly admin: Account;
};

export type ImageServer = {
  readonly type: ProcessType;
  readonly engine: ImageEngine;
  readonly port: number;
  /** Null if the data lives only in the dyno, or in a host folder. */
  readonly volume: Volume | null;
  readonly login: ImageLogin;
};

/** Unseals a config var or a container's file of the app. */
export type Unseal = (key: string, sealed: Sealed) => string;
/** The first of these vars that is set, also as `NAME_FILE`. Null if that file is unknown. */
type Setting = (...names: readonly string[]) => string | null | undefined;

type Family = {
  readonly port: number;
  /** The last part of the image's name. */
  readonly names: RegExp;
  readonly daemons: RegExp;
  /** The image does not start without one of these vars. */
  readonly vars: RegExp;
  readonly portVar: string;
  readonly portFlag: RegExp;
  readonly dataPath: RegExp;
  readonly login: (setting: Setting) => ImageLogin;
};

const FAMILIES: Readonly<Record<ImageEngine, Family>> = {
  mysql: {
    port: 3306,
    names: /^(?:mariadb|mysql|mysql-server|percona|percona-server)$/,
    daemons: /^(?:mariadbd|mysqld)(?:[-_]safe)?$/,
    vars: /^(?:MARIADB|MYSQL)_(?:(?:RANDOM_|ALLOW_EMPTY_)?(?:ROOT_)?PASSWORD)(?:_FILE|_HASH)?$/,
    portVar: 'MYSQL_TCP_PORT',
    portFlag: /(?:^| )(?:--port[= ]|-P ?)(\d+)/,
    dataPath: /mysql|mariadb/,
    login(setting) {
      const either = (name: string): ReturnType<Setting> => setting(`MARIADB_${name}`, `MYSQL_${name}`);
      const isEmpty = setting('MARIADB_ALLOW_EMPTY_ROOT_PASSWORD', 'MYSQL_ALLOW_EMPTY_PASSWORD') != null;
      const chosen = either('ROOT_PASSWORD');
      const known = chosen === undefined && isEmpty ? '' : (chosen ?? null);
      const admin = { user: 'root', password: either('RANDOM_ROOT_PASSWORD') == null ? known : null };
      const [user, password] = [either('USER'), either('PASSWORD')];
      // The images create no user without a password.
      const own = user == null || user === 'root' || password === undefined ? admin : { user, password };
      return { ...own, database: either('DATABASE') ?? null, admin };
    },
  },
  postgresql: {
    port: 5432,
    names: /^(?:postgres|postgresql|postgis|pgvector|pgvecto-rs|timescaledb|pgautoupgrade)$/,
    daemons: /^(?:postgres|postmaster)$/,
    vars: /^POSTGRES_(?:PASSWORD(?:_FILE)?|HOST_AUTH_METHOD)$/,
    portVar: 'PGPORT',
    portFlag: /(?:^| )(?:--port=|-p ?|(?:-c ?)port=)(\d+)/,
    dataPath: /postgres|pgdata/,
    login(setting) {
      const password = setting('POSTGRES_PASSWORD');
      const admin = {
        user: setting('POSTGRES_USER') ?? 'postgres',
        password: password === undefined ? '' : password,
      };
      return { ...admin, database: setting('POSTGRES_DB') ?? admin.user, admin };
    },
  },
};
const IMAGE_ENGINES = Object.keys(FAMILIES) as readonly ImageEngine[];
const WEB_PORTS = [80, 443, 3000, 8000, 8080];

/** The process types of an app's current release that run MySQL, MariaDB or PostgreSQL. */
export function imageServersOf(app: App, unseal: Unseal): readonly ImageServer[] {
  const release = currentRelease(app);
  const slug = release?.slug;
  if (release === undefined || slug?.format !== 'image') return [];
  return (Object.keys(slug.processTypes) as ProcessType[]).flatMap((type) => {
    const engine = IMAGE_ENGINES.find((each) => runsServer(FAMILIES[each], release.config, slug, type));
    if (engine === undefined) return [];
    const family = FAMILIES[engine];
    const setting = settingsOf(release.config, containerFilesOf(app, type, slug), unseal);
    const port = family.portFlag.exec(wordsOf(slug, type).join(' '))?.[1] ?? setting(family.portVar);
    const mounted = [...app.volumes.values()].filter(({ mount }) => mount?.type === type);
    // Other volumes may hold its settings or its socket.
    const holdsData = ({ mount }: Volume): boolean =>
      family.dataPath.test(mount?.path ?? '') &&
      !/^\/(?:etc|run|var\/run|var\/log)\//.test(mount?.path ?? '');
    const others = mounted.filter(
      ({ mount }) => !/^\/(?:etc\/|run\/|var\/run\/|docker-entry)/.test(mount?.path ?? ''),
    );
    const volume = mounted.find(holdsData) ?? others[0] ?? null;
    return { type, engine, port: Number(port) || family.port, volume, login: family.login(setting) };
  });
}

/** For an app without code: the var that suggests it will run such a server, and the login that it would get. */
export function plannedServerOf(
  app: App,
  unseal: Unseal,
): (Pick<ImageServer, 'engine' | 'login'> & { readonly variable: string }) | null {
  for (const engine of IMAGE_ENGINES) {
    const variable = markOf(FAMILIES[engine], app.config);
    if (variable !== undefined)
      return { engine, variable, login: FAMILIES[engine].login(settingsOf(app.config, new Map(), unseal)) };
  }
  return null;
}

/** Whether the files of one server would work unchanged with the vars of another. Nobody uses a random root password. */
export function isSameLogin(a: ImageLogin, b: ImageLogin): boolean {
  const key = ({ user, password, database, admin }: ImageLogin): string =>
    JSON.stringify([user, password, database, admin.password]);
  return a.password !== null && key(a) === key(b);
}

function runsServer(family: Family, config: App['config'], slug: SlugRef, type: string): boolean {
  const { origin, exposed = [] } = slugFor(slug, type);
  const name = origin === undefined ? '' : (parseImageName(origin.image).repository.split('/').at(-1) ?? '');
  // Apps have the same vars for their clients, and poolers have the port.
  const isDerived =
    exposed.includes(family.port) &&
    !WEB_PORTS.some((port) => exposed.includes(port)) &&
    !/bouncer|pool|proxy/.test(name) &&
    markOf(family, config) !== undefined;
  if (type === 'release' || !(family.names.test(name) || isDerived)) return false;
  // The same image also runs backup scripts.
  const words = wordsOf(slug, type);
  const starts = (word: string, at: number): boolean =>
    word.includes('entrypoint') ||
    (family.daemons.test(word.split('/').at(-1) ?? '') &&
      (at === 0 || /^exec$|[;&]$/.test(words[at - 1] ?? '')));
  return origin?.commands[type] === null || (words[0] ?? '-').startsWith('-') || words.some(starts);
}

function markOf({ vars }: Family, config: App['config']): string | undefined {
  return config.entries().find(([key, { value }]) => value !== null && vars.test(key))?.[0];
}

/** The command, without the shell that runs it. */
function wordsOf({ processTypes }: SlugRef, type: string): readonly string[] {
  const command = processTypes[type] ?? '';
  const text = (listedWords(command.replace(/^[^["]*(?=\[")/, '')) ?? [command]).join(' ');
  return text
    .replace(/^(?:\S*\/)?(?:ba)?sh -\w*c /, '')
    .split(/\s+/)
    .filter((word) => word !== '');
}

function settingsOf(
  config: App['config'],
  files: ReturnType<typeof containerFilesOf>,
  unseal: Unseal,
): Setting {
  const read = (key: string): string => {
    const sealed = config.get(key)?.value ?? null;
    return sealed === null ? '' : unseal(key, sealed);
  };
  return (...names) => {
    for (const name of names) {
      if (read(name) !== '') return read(name);
      const path = read(`${name}_FILE`);
      if (path === '') continue;
      const file = files.get(path);
      if (file === undefined) return null;
      return Buffer.from(unseal(fileKey(path), file.content), 'base64')
        .toString()
        .replace(/\n+$/, '');
    }
    return undefined;
  };
}
