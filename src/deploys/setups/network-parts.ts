import { dequal } from 'dequal';
import { portNumbers } from '../../api/routing/published-port-text.ts';
import { PlatformError } from '../../errors.ts';
import { AS_APP, EVERYONE } from '../../ledger/published-ports/published-types.ts';
import { LOCKED_LOGIN } from '../../ledger/traffic/locked-login.ts';
import { parseDuration } from '../../lib/text/duration.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { isPreviousApi } from '../../previous-release.ts';
import { appPath, kithPath } from './api-calls.ts';
import { isLoginRule, type KithFields } from './kith-fields.ts';
import type { Part, Secrets } from './setup-types.ts';

/** The rules that keep visitors out come first, so that no name or port answers without them. */
export function networkParts(kith: KithFields, secrets: Secrets): readonly Part[] {
  const rules = Object.entries(kith.routing ?? {});
  const isGuard = ([key]: (typeof rules)[number]): boolean =>
    isLoginRule(key) || /^(?:allow|deny)\b/.test(key);
  const rulePart = ([key, value]: (typeof rules)[number]): Part =>
    value === null ? loginPart(key, secrets.logins?.[key]) : plainRulePart(key, value);
  return [
    ...rules.filter(isGuard).map(rulePart),
    ...(kith.domains ?? []).map(domainPart),
    ...rules.filter((rule) => !isGuard(rule)).map(rulePart),
    ...httpsParts(kith),
    ...portParts(kith),
  ];
}

/** A user without a known password gets one that nobody can type. */
function loginPart(key: string, secret: string | undefined): Part {
  const stored = key === 'forward-auth' ? LOCKED_LOGIN.key : key;
  return {
    key: `rule:${stored}`,
    title: `routing rule ${stored}`,
    value: secret ?? null,
    ...(secret === undefined && { shown: 'locked until you set a password' }),
    isMet: (present) => present !== undefined,
    isVital: true,
    removal: `routing:unset ${key}`,
    set: ({ api, app }) =>
      api.patch(`${kithPath(app)}/routing`, { rules: { [stored]: secret ?? LOCKED_LOGIN.hash } }),
  };
}

function plainRulePart(key: string, value: string): Part {
  const entries = (list: unknown): readonly string[] => (typeof list === 'string' ? list.split(',') : []);
  // An address that someone has blocked since stays blocked.
  const merged = (present: unknown): string =>
    key === 'deny' ? [...new Set([...entries(present), ...entries(value)])].join(',') : value;
  return {
    key: `rule:${key}`,
    title: `routing rule ${key}`,
    value,
    shown: key === 'forward-auth' ? value.replace(/\?.*/s, '') : value,
    isMet: (present) => present === merged(present),
    isVital: !/^(?:path|redirect):/.test(key),
    ...((key === 'forward-auth' || key.startsWith('path:')) && { consent: 'apps' }),
    removal: `routing:unset ${shellQuote(key)}`,
    set: ({ api, app }, present) =>
      api.patch(`${kithPath(app)}/routing`, { rules: { [key]: merged(present) } }),
  };
}

function domainPart(hostname: string): Part {
  return {
    key: `domain:${hostname}`,
    title: `domain ${hostname}`,
    value: true,
    removal: `domains:remove ${shellQuote(hostname)}`,
    async set({ api, app }) {
      const path = `${appPath(app)}/domains` as const;
      return (await api.get(path)).find((each) => each.hostname === hostname) ?? api.post(path, { hostname });
    },
  };
}

function* httpsParts({ certs_auto: isAutomatic, https, hsts }: KithFields): Generator<Part> {
  if (isAutomatic !== undefined)
    yield {
      ...switchPart('certs', 'automatic certificates', isAutomatic),
      removal: 'certs:auto:disable',
      set: ({ api, app }) =>
        isAutomatic ? api.post(`${appPath(app)}/acm`) : api.delete(`${appPath(app)}/acm`),
    };
  if (https !== undefined)
    yield {
      ...switchPart('https', 'redirect to HTTPS', https),
      removal: 'routing:https off',
      set: ({ api, app }) =>
        https === false
          ? api.delete(`${kithPath(app)}/https-redirect`)
          : api.put(`${kithPath(app)}/https-redirect`, { port: https === true ? null : https }),
    };
  if (hsts === undefined) return;
  const { time, subdomains = false, preload = false } = hsts;
  const value = { seconds: parseDuration(time) ?? 0, subdomains, preload };
  yield {
    key: 'hsts:',
    title: 'HSTS header',
    value,
    shown: [time, subdomains && 'subdomains', preload && 'preload'].filter(Boolean).join(', '),
    removal: 'routing:hsts off',
    set: ({ api, app }) => api.put(`${kithPath(app)}/hsts`, value),
  };
}

function switchPart(kind: string, title: string, value: boolean | number): Omit<Part, 'set'> {
  const shown = typeof value === 'number' ? `port ${value}` : value ? 'on' : 'off';
  return { key: `${kind}:`, title, value, shown, isMet: (present = false) => present === value };
}

function* portParts({ internal_ports = {}, published_ports = [], names }: KithFields): Generator<Part> {
  for (const [type, number] of Object.entries(internal_ports))
    yield {
      key: `internal port:${type}`,
      title: `internal port of ${type}`,
      value: number,
      shown: String(number),
      removal: `ports:close ${type}`,
      set: ({ api, app }) => api.post(`${kithPath(app)}/ports`, { type, number }),
    };
  for (const { type, port: spec, allow, proxy_protocol = false } of published_ports) {
    const value = { type, ...portNumbers(spec), allow, proxy_protocol };
    yield {
      key: `published port:${value.port}/${value.protocol}`,
      title: `published port ${value.port}/${value.protocol}`,
      value,
      shown: `${type} ${spec}${allow === undefined ? '' : `, allow=${allow}`}${proxy_protocol ? ', PROXY protocol' : ''}`,
      consent: 'ports',
      removal: `ports:unpublish ${value.port}/${value.protocol}`,
      // A limit that the file lacks stays.
      isMet(present) {
        const found = present as typeof value | undefined;
        return (
          dequal({ ...found, allow }, value) && (allow === undefined || allow === (found?.allow ?? AS_APP))
        );
      },
      async set({ api, app }) {
        if (allow !== EVERYONE && isPreviousApi(await api.get('/kith/cluster')))
          throw new PlatformError('conflict', "This host's Kith would open the port to everyone", {
            hint: 'Upgrade the cluster first',
          });
        const path = `${kithPath(app)}/published-ports` as const;
        const made = await api.post(path, value);
        if (made.inside === value.inside && made.proxy_protocol === proxy_protocol) return made;
        // With `allow`, the API keeps the old inside port and PROXY protocol.
        return api.post(path, { ...value, allow: undefined, all_hosts: false });
      },
    };
  }
  if (names === undefined) return;
  const { group, services, open, networks } = names;
  const words = [`group ${group}`, ...services.map((each) => `${each.type} as ${each.names.join(' ')}`)];
  const value = {
    group,
    services: services.toSorted((a, b) => (a.type < b.type ? -1 : 1)),
    open,
    networks: networks?.toSorted(),
  };
  yield {
    key: 'names:',
    title: 'service names',
    value,
    shown: [...words, ...(networks ?? []).map((name) => `network ${name}`), ...(open ? ['open'] : [])].join(
      ', ',
    ),
    isPartial: true,
    isVital: true,
    consent: 'apps',
    removal: 'names:leave',
    set: ({ api, app }) => api.put(`${kithPath(app)}/service-names`, value),
  };
}
