import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { partNames } from '../../../../src/lib/databases/mysql-vars.ts';
import { REDIS_TLS_VAR } from '../../../../src/lib/databases/redis/tls.ts';
import { aliasOf, type Alias, type DatabaseUrl as Database } from '../../data/databases/url-alias.ts';
import type { SourceApp } from './source.ts';

/** A literal value, or the URL that an attachment has here, optionally with another scheme and options. */
export type WantedVar = string | Alias;

/** Heroku's dyno metadata, which would go stale. */
const METADATA =
  /^HEROKU_(APP_(ID|NAME|DEFAULT_DOMAIN_NAME)|(BUILD|SLUG)_(COMMIT|DESCRIPTION)|RELEASE_(VERSION|CREATED_AT|COMMIT|DESCRIPTION))$/;
/** A shorter password could appear in another value by chance. */
const PASSWORD_CHARS_MIN = 12;

/** Chooses the config vars to set here, so that the new app cannot write to the old databases. */
export function mapConfig({ config, addons }: Pick<SourceApp, 'config' | 'addons'>): {
  readonly vars: ReadonlyMap<string, WantedVar>;
  readonly warnings: readonly string[];
} {
  const attached = addons.flatMap(({ data, attachments }) =>
    data === null ? [] : attachments.map((name) => `${name}_URL`),
  );
  const databases = attached.flatMap((key): Database[] => {
    const url = URL.parse(config[key] ?? '');
    return url === null ? [] : [{ key, url }];
  });
  const parts = partsOfAddons(addons);
  const vars = new Map<string, WantedVar>();
  const warnings: string[] = [];
  // Heroku's certificates cannot be verified either. The clients of other providers may insist on that.
  const onHeroku = addons
    .filter(({ plan }) => plan.startsWith('heroku-redis:'))
    .flatMap((each) => each.attachments);
  if (onHeroku.length > 0 && onHeroku.every((name) => config[`${name}_URL`]?.startsWith('rediss:')))
    vars.set(REDIS_TLS_VAR, 'true');
  for (const [key, value] of Object.entries(config)) {
    if (attached.includes(key) || parts.includes(key) || METADATA.test(key)) continue;
    const alias = aliasOf(value, databases);
    const fault = faultOf(key, alias === null ? value : '', databases);
    if (fault !== null) warnings.push(`${key} is left out: ${fault}`);
    else vars.set(key, alias ?? value);
    if (fault === null && alias !== null) warnings.push(`${key} gets a copy of the new ${alias.sameAs}`);
    if (value.includes('.herokuapp.com')) warnings.push(`${key} mentions herokuapp.com, which does not move`);
  }
  return { vars, warnings };
}

/** The vars such as `DB_HOST` that the add-ons set here beside their URLs. */
export function partsOfAddons(addons: SourceApp['addons']): readonly string[] {
  return addons.flatMap(({ data, attachments }) =>
    data === null ? [] : attachments.flatMap((name) => partNames(ENGINES[data.kind].provider, name)),
  );
}

function faultOf(key: string, value: string, databases: readonly Database[]): string | null {
  if (!/^[A-Za-z_]\w*$/.test(key)) return 'names may contain only letters, digits and _';
  if (key === 'PGSSLMODE' && databases.some(({ url }) => url.protocol.startsWith('postgres')))
    return 'the new database URL decides whether TLS is used';
  const old = databases.find(
    ({ url }) => url.password.length >= PASSWORD_CHARS_MIN && value.includes(url.password),
  );
  return old === undefined
    ? null
    : `it has the password of the old ${old.key}. Set it again for the new database`;
}
