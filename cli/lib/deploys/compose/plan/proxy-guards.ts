import { LOCKED_LOGIN, unlockHint } from '../../../../../src/ledger/traffic/locked-login.ts';
import type { Field } from '../file/field.ts';
import { isMap, type Tree } from '../file/tree.ts';
import type { Planning, ServicePlan } from './plan-types.ts';

type Label = readonly [key: string, value: Tree];

const LOGIN = /auth|login|oidc|(?<![a-z])sso/;
/** Such as the common `chain-no-auth`. */
const NO_LOGIN = /(?<![a-z])(?:no|without)[-_]?(?:auth|login|sso)/g;
const NETWORKS = /(?:allow|white)[-_]?list|(?<![a-z])(?:lan|local|internal)[-_]?only/;

/** The rules that close a new app whose labels ask Traefik or Caddy to keep visitors out. */
export function planProxyGuards(
  service: Field,
  app: string,
  { note, root }: Planning,
): Pick<ServicePlan, 'firstRules'> {
  const pairs = labelsOf(service.value);
  // Only a middleware that a router uses counts. An auth server defines one, and must stay open.
  const used = pairs
    .filter(([key]) => /^traefik\.http\.routers\.[^.]+\.middlewares$/.test(key))
    .flatMap(([, value]) => namesIn(value));
  const kinds = used.length === 0 ? [] : kindsOf(used, root);
  const hasLogin =
    kinds.some((kind) => LOGIN.test(kind.replace(NO_LOGIN, ''))) ||
    pairs.some(([key]) => /^caddy(?:_\d+)?\.(?:.*[._])?(?:basic_?auth|forward_auth)\b/.test(key));
  const hasNetworks = kinds.some((kind) => NETWORKS.test(kind));
  const at = { at: `${service.at}.labels` };
  if (hasLogin)
    note(at, `The proxy's login is not copied, so a new app's URL starts locked. ${unlockHint(app)}`);
  if (hasNetworks)
    note(
      at,
      `The proxy's list of addresses is not copied, so a new app admits only the home network and dynos. Change that with \`kith routing:set allow=NETWORKS -a ${app}\``,
    );
  if (!hasLogin && !hasNetworks) return {};
  return {
    firstRules: {
      ...(hasLogin && { [LOCKED_LOGIN.key]: LOCKED_LOGIN.hash }),
      ...(hasNetworks && { allow: 'home,dynos' }),
    },
  };
}

/** What the middlewares do, including those in chains. For one that no service defines, its name is the only sign. */
function kindsOf(used: readonly string[], { value: file }: Field): readonly string[] {
  const services = isMap(file) ? file['services'] : undefined;
  const definitions = Object.values(isMap(services) ? services : {})
    .flatMap(labelsOf)
    .flatMap(([key, value]) => {
      const [, name, kind] = /^traefik\.http\.middlewares\.([^.]+)\.((?:plugin\.)?[^.]+)/.exec(key) ?? [];
      return name === undefined || kind === undefined ? [] : { name, kind, value };
    });
  const byName = Map.groupBy(definitions, ({ name }) => name);
  const names = new Set(used);
  for (const name of names) {
    const chains = byName.get(name)?.filter(({ kind }) => kind === 'chain') ?? [];
    for (const inner of chains.flatMap(({ value }) => namesIn(value))) names.add(inner);
  }
  return [...names].flatMap((name) => byName.get(name)?.map(({ kind }) => kind) ?? name);
}

/** `Field.get` would mark the labels as read, and they must still be reported. */
function labelsOf(service: Tree): readonly Label[] {
  const labels = isMap(service) ? service['labels'] : undefined;
  return Object.entries(isMap(labels) ? labels : {}).map(([key, value]): Label => [key.toLowerCase(), value]);
}

function namesIn(list: Tree): readonly string[] {
  const names = typeof list === 'string' ? list.toLowerCase().split(',') : [];
  return names.map((name) => name.trim().replace(/@.*/, ''));
}
