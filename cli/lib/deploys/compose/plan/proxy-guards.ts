import { LOCKED_LOGIN, unlockHint } from '../../../../../src/ledger/traffic/locked-login.ts';
import type { Field } from '../file/field.ts';
import { isMap } from '../file/tree.ts';
import type { Planning, ServicePlan } from './plan-types.ts';

const LOGIN = /auth|login|sso/i;
const NETWORKS = /(?:allow|white)-?list/i;

/** The rules that close a new app whose labels ask Traefik or Caddy to keep visitors out. */
export function planProxyGuards(
  service: Field,
  app: string,
  { note }: Planning,
): Pick<ServicePlan, 'firstRules'> {
  // `Field.get` would mark the labels as read, and they must still be reported.
  const labels = isMap(service.value) ? service.value['labels'] : undefined;
  const pairs = Object.entries(isMap(labels) ? labels : {});
  // Only a middleware that a router uses counts. An auth server defines one, and must stay open.
  const used = pairs
    .filter(([key]) => /^traefik\.http\.routers\.[^.]+\.middlewares$/i.test(key))
    .flatMap(([, value]) => (typeof value === 'string' ? value.split(',') : []))
    .map((name) => name.trim().replace(/@.*/, ''));
  const kinds = used.map((name) => {
    const prefix = `traefik.http.middlewares.${name}.`;
    return (
      pairs
        .find(([key]) => key.startsWith(prefix))?.[0]
        .slice(prefix.length)
        .split('.')[0] ?? name
    );
  });
  const hasLogin =
    kinds.some((kind) => LOGIN.test(kind)) ||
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
