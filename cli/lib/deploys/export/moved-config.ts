import type { ConfigVars } from '../../../../src/api/config-vars.ts';
import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { mysqlVars, partNames } from '../../../../src/lib/databases/mysql-vars.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { realName } from '../../../../src/lib/settings/dotted-names.ts';
import { isArg } from '../../../../src/lib/settings/sealed-words.ts';
import { aliasOf, aliasUrl } from '../../data/databases/url-alias.ts';
import { literal } from './compose-text.ts';
import { SERVERS } from './database-servers.ts';
import { variablePart } from './layout.ts';
import { portOfProcess } from './process-service.ts';
import { serviceName, type Member, type Project } from './project.ts';
import type { SavedDatabase } from './save-data.ts';

/** A config var with a database's URL on Kith, and its URL in the export. */
type MovedUrl = {
  readonly key: string;
  readonly url: URL;
  readonly now: string;
  /** The vars that hold parts of it. */
  readonly parts: readonly string[];
};

const INTERNAL_ADDRESS = new RegExp(`${INTERNAL_HOST}:\\d+`, 'g');
const ORIGIN = /\bhttps?:\/\/([\w.-]+)(?::(\d+))?/g;

/** An app's config vars as config.yaml has them, with the addresses that databases and apps have in the export. */
export function movedConfig(project: Project, self: Member): ConfigVars {
  const { app, commit } = self;
  const ports = internalPorts(project);
  const origins = new Map(project.members.flatMap(webOrigins));
  const urls = project.members.flatMap((member) => databaseUrls(project, member));
  const move = (value: string): string => {
    const alias = aliasOf(value, urls);
    const same = urls.find(({ key }) => key === alias?.sameAs);
    if (alias !== null && same !== undefined) return literal(aliasUrl(alias, same.now));
    const moved = urls
      .reduce((text, { url, now }) => text.replaceAll(url.href, now), value)
      .replaceAll(INTERNAL_ADDRESS, (address) => ports.get(address) ?? address);
    return literal(moved).replaceAll(ORIGIN, (origin, host: string, port?: string) =>
      isPublished(project, Number(port)) ? origin : (origins.get(host) ?? origin),
    );
  };
  const platform = {
    ...Object.fromEntries(
      ['KITH', 'HEROKU'].flatMap((prefix) => [
        [`${prefix}_APP_NAME`, app.name],
        [`${prefix}_APP_ID`, app.id],
        [`${prefix}_RELEASE_VERSION`, `v${app.release.version}`],
      ]),
    ),
    HEROKU_RELEASE_CREATED_AT: app.release.created_at,
    HEROKU_SLUG_COMMIT: commit ?? '',
    HEROKU_SLUG_DESCRIPTION: literal(app.release.description),
  };
  const own = Object.entries({
    ...app.config,
    ...movedParts(databaseUrls(project, self), app.config),
  }).filter(([key]) => !isArg(key));
  return { ...Object.fromEntries(own.map(([key, value]) => [realName(key), move(value)])), ...platform };
}

/** The variable of `.env` with the address that visitors open. */
export function urlVariable({ layout }: Member): string {
  return `WEB_URL${variablePart(layout.suffix)}`;
}

export function localUrl({ app, layout }: Member): string {
  return `${(app.rules['protocol'] ?? 'http') === 'http' ? 'http' : 'https'}://127.0.0.1:${layout.web.port}`;
}

/** An app's own name on Kith stays behind. A program that links to it would send its visitors back there. */
function webOrigins(member: Member): readonly (readonly [string, string])[] {
  if (!member.processes.some(({ type }) => type === 'web')) return [];
  const { name, domains } = member.app;
  const now = `\${${urlVariable(member)}:-${localUrl(member)}}`;
  return [...domains.map(({ hostname }) => hostname), `${name}.localhost`, `${name}.local`]
    .filter((host) => !domains.some(({ kind, hostname }) => kind === 'custom' && hostname === host))
    .map((host) => [host, now]);
}

/** Such a port leads to another listener than the web port. */
function isPublished({ members }: Project, number: number): boolean {
  return members.some(({ app }) =>
    app.published.some(({ port, count }) => number >= port && number < port + count),
  );
}

function internalPorts({ members }: Project): ReadonlyMap<string, string> {
  const moved = new Map<string, string>();
  for (const member of members)
    for (const { type, address } of member.app.ports) {
      const process = member.processes.find((each) => each.type === type);
      if (process !== undefined)
        moved.set(address, `${serviceName(member, type)}:${portOfProcess(member.app, process)}`);
    }
  return moved;
}

function databaseUrls({ databases }: Project, { app }: Member): readonly MovedUrl[] {
  return app.databases.flatMap(({ addon, vars }) => {
    const saved = databases.find(({ id }) => id === addon.id);
    return vars.flatMap((key) => {
      const url = URL.parse(app.config[key] ?? '');
      const parts = partNames(addon.addon_service.name, key.replace(/_URL$/, ''));
      return saved === undefined || !url?.hostname
        ? []
        : [{ key: `${app.id} ${key}`, url, now: urlOf(saved), parts }];
    });
  });
}

/** A var that the user has set to something else stays. */
function movedParts(urls: readonly MovedUrl[], config: ConfigVars): ConfigVars {
  const entries = urls.flatMap(({ url, now, parts }) =>
    Object.entries(mysqlVars(new URL(now))).filter(
      ([key]) => parts.includes(key) && config[key] === mysqlVars(url)[key],
    ),
  );
  return Object.fromEntries(entries);
}

function urlOf({ kind, service, password }: SavedDatabase): string {
  const { user, port, path } = SERVERS[kind];
  return `${ENGINES[kind].urlScheme}://${user}:${password}@${service}:${port}${path}`;
}
