import { CLUSTER_ALARM, HOST_ALARM, REPAIR_MS, type AlarmRule } from '../alarm-rules.ts';
import type { Description, Given, Kinds } from '../problem-types.ts';
import type { Remedy } from '../remedy.ts';

/** Why a host does not listen on one of the cluster's ports. */
export type PortObstacle =
  | { readonly tag: 'off' }
  | { readonly tag: 'taken'; readonly owner: string | null }
  | { readonly tag: 'failed'; readonly code: string };

/** Another listener has a published port. */
type Rival = {
  readonly owner: string;
  readonly isKith: boolean;
  /** The addresses that it has, if Kith has the others. */
  readonly where: string | null;
  /** The app's own floating address. */
  readonly own: string | undefined;
  readonly isServedElsewhere: boolean;
  readonly isHarmless: boolean;
};
type ProxyNotTrusted = Given<'host' | 'address', { isHere: boolean; trusted: readonly string[] }>;
type PortNumberTakenTwice = Given<'app' | 'type', { number: number; wantedNumber: number }>;
type PortPublishedTwice = Given<'app' | 'ports' | 'other' | 'otherPorts' | 'protocol', { number: number }>;

const ADDRESS: AlarmRule = { event: 'address.down', holdMs: REPAIR_MS };

export const NETWORK_KINDS = {
  address_not_held: {
    subject: 'cluster',
    severity: 'error',
    alarm: ADDRESS,
    explainedBy: ['peer_not_alive', 'address_host_unable'],
    describe: ({ address }: Given<'address', { hosts: readonly string[] }>) => ({
      about: address,
      hurtsVisitors: true,
      what: `No host holds the floating address ${address}`,
      hint: 'See why with `kith addresses`',
    }),
  },
  address_taken: {
    subject: 'cluster',
    severity: 'error',
    alarm: ADDRESS,
    describe: ({ address }: Given<'address'>) => ({
      about: address,
      what: `The floating address ${address} answers, but no live host holds it`,
      hint: "Start any agent that is down. If none is, another device has the address: keep it out of your DHCP server's range",
    }),
  },
  address_without_agent: {
    subject: 'host',
    severity: 'warning',
    explainedBy: ['peer_not_alive'],
    describe: ({ address, host }: Given<'address' | 'host'>) => ({
      what: `${address} still answers, but the agent of its holder "${host}" does not. Routes there may be outdated`,
      hint: 'This is normal while that agent restarts. If it has stopped, start it, or a standby takes the address within three minutes',
    }),
  },
  address_without_standby: {
    subject: 'host',
    severity: 'warning',
    explainedBy: ['peer_not_alive'],
    describe: ({ address, host }: Given<'address' | 'host', { hosts?: readonly string[] }>) => ({
      what: `Only "${host}" can hold ${address}, so the address would fail with that host`,
      hint: 'See why with `kith addresses`, or add a host on that network',
    }),
  },
  address_host_unable: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, addresses, why, steps }: Given<'host' | 'addresses' | 'why' | 'steps'>) => ({
      what: `"${host}" cannot hold ${addresses}`,
      why: `it ${why}`,
      hint: steps,
    }),
  },
  web_port_closed: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    explainedBy: ['version_old'],
    describe: ({ host, port, obstacle }: Given<'host', { port: number; obstacle: PortObstacle }>) => ({
      about: [host],
      what: `"${host}" does not serve apps on the cluster's port ${port}`,
      ...obstacleText(port, obstacle),
    }),
  },
  web_ports_differ: {
    subject: 'host',
    severity: 'info',
    describe: ({ host, other }: Given<'host' | 'other'>) => ({
      what: `"${other}" serves apps on port 80, but "${host}" does not, so the same URL does not work on both`,
      hint: 'Open ports 80 and 443 on all hosts: `kith cluster:set web-ports=80,443`',
      remedy: { type: 'open_web_ports' },
    }),
  },
  proxy_not_trusted: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, address, isHere, trusted }: ProxyNotTrusted) => ({
      ...(isHere && { severity: 'info' }),
      what: `Requests reach "${host}" through an untrusted proxy at ${address}`,
      why: `apps see the proxy as the client${isHere ? '' : ', and HTTPS requests as HTTP'}`,
      // The setting is one list, so the hint must keep the proxies that are in it.
      hint:
        trusted.length > 0
          ? `If that is your proxy, start the agent on "${host}" with \`--trust-proxy ${[...trusted, address].join()}\``
          : `Start the agent on "${host}" with \`--trust-proxy ${address}\`, or with \`--trust-proxy none\` if that is not a proxy`,
    }),
  },
  stray_bytes: {
    subject: 'app',
    severity: 'warning',
    describe: ({ app }: Given<'app'>) => ({
      what: `"${app}" sent bytes after the end of a response, which could reach another visitor. Its connections are no longer reused`,
      hint:
        'Look for a request that is answered twice, a wrong Content-Length or an unread request body. ' +
        `Once it is fixed, run \`kith routing:set keepalive=safe -a ${app}\`. To leave reuse off, set \`keepalive=off\``,
      remedy: { type: 'reuse_connections', app },
    }),
  },
  routing_app_gone: {
    subject: 'app',
    severity: 'warning',
    describe: ({ app, key }: Given<'app' | 'key'>) => ({
      hurtsVisitors: true,
      what: `The app in the rule ${key} of "${app}" is gone, so ${key === 'forward-auth' ? 'nobody can log in' : 'that path answers 404'}`,
      hint: `Set the rule again, or run \`kith routing:unset '${key}' -a ${app}\``,
      remedy: { type: 'remove_rule', app, key },
    }),
  },
  routing_rules_bypassed: {
    subject: 'app',
    severity: 'warning',
    describe: ({ app }: Given<'app'>) => ({
      what: `Every dyno can bypass the routing rules of "${app}" through the internal port of web`,
      hint: `Close it: \`kith ports:close web -a ${app}\``,
      remedy: { type: 'close_port', app, process: 'web' },
    }),
  },
  way_past_rules: {
    subject: 'app',
    severity: 'warning',
    describe: ({
      what,
      step,
      isMinor,
      remedy,
    }: Given<'app' | 'what' | 'step', { isMinor: boolean; remedy?: Remedy }>) => ({
      what,
      severity: isMinor ? 'info' : 'warning',
      hint: `If the program does not check passwords itself, ${step}`,
      ...(remedy && { remedy }),
    }),
  },
  port_number_taken_twice: {
    subject: 'app',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: ({ app, type, number, wantedNumber }: PortNumberTakenTwice) => ({
      what: `Internal port ${wantedNumber} was assigned twice during a network partition`,
      why: `"${type}" of "${app}" now has ${number}`,
      hint: `Update references to the old number, then run \`kith ports:open ${type} --number ${number} -a ${app}\``,
      remedy: { type: 'keep_port', app, process: type, number },
    }),
  },
  port_published_twice: {
    subject: 'app',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: ({ app, ports, other, otherPorts, protocol, number }: PortPublishedTwice) => ({
      about: [app],
      what: `Port ${ports} of "${app}" has no effect`,
      why: `"${other}" published ${otherPorts} first, during a network partition`,
      hint: `Run \`kith ports:unpublish ${ports} -a ${app}\`, or unpublish the other`,
      remedy: { type: 'unpublish_port', app, protocol, port: number },
    }),
  },
  published_port_relayed: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, why, steps }: Given<'host' | 'why' | 'steps'>) => ({
      what: `"${host}" relays published ports even to its own dynos, which do not see clients' addresses, and its firewall may block them. ${why}`,
      hint: steps,
    }),
  },
  published_port_pending: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, app, ports }: Given<'host' | 'app' | 'ports'>) => ({
      about: [host, app],
      what: `The router on "${host}" has not opened port ${ports} of "${app}"`,
      hint: 'If this lasts, restart the agent on that host',
    }),
  },
  published_port_refused: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    describe: ({ host, app, ports, code }: Given<'host' | 'app' | 'ports' | 'code'>) => ({
      about: [host, app],
      hurtsVisitors: true,
      what: `"${host}" cannot listen on port ${ports} of "${app}"`,
      why: code === 'EACCES' ? 'ports below 1024 need a privilege that the agent lacks' : code,
      hint:
        code === 'EACCES'
          ? `Run \`sudo kith service:install\` on "${host}", or publish a higher port`
          : 'Raise the limit of open files on that host, or publish fewer ports',
      remedy: { type: 'choose', app, what: 'port' },
    }),
  },
  published_port_taken: { subject: 'host', severity: 'warning', alarm: HOST_ALARM, describe: takenText },
  published_port_loop: {
    subject: 'host',
    severity: 'error',
    alarm: HOST_ALARM,
    describe: ({ host, app, ports }: Given<'host' | 'app' | 'ports'>) => ({
      about: [host, app],
      hurtsVisitors: true,
      what: `Dynos on "${host}" cannot serve port ${ports} of "${app}"`,
      why: "they share the host's network, where the inside port is also published",
      hint: 'Publish it again with another inside port, and let the process listen there',
      remedy: { type: 'choose', app, what: 'port' },
    }),
  },
} as const satisfies Kinds;

function obstacleText(port: number, obstacle: PortObstacle): Omit<Description, 'what'> {
  if (obstacle.tag === 'taken')
    return {
      why: `${obstacle.owner ?? 'another program'} uses it`,
      hint: `Stop that program, and Kith takes the port within seconds (\`sudo ss -ltnp sport = :${port}\` shows it). To leave it the port, run \`sudo kith service:install --web-ports off\` on that host`,
    };
  if (obstacle.tag === 'failed')
    return obstacle.code === 'EACCES'
      ? {
          why: 'its agent may not use ports below 1024',
          hint: 'Run it as a service: `sudo kith service:install`',
        }
      : { why: `listening failed with ${obstacle.code}`, hint: 'Check the setting --host of its agent' };
  return {
    severity: 'info',
    why: 'its setting web-ports is off',
    hint: 'To change that, run `sudo kith service:install --web-ports on` on that host',
  };
}

function takenText({
  host,
  app,
  ports,
  by,
}: Given<'host' | 'app' | 'ports', { by: Rival | { readonly agentPort: number } }>): Description {
  if ('agentPort' in by)
    return {
      about: [host, app],
      what: `"${host}" does not serve port ${ports} of "${app}"`,
      why: `Kith's agent uses ${by.agentPort}`,
      hint: 'Publish another outside port',
      remedy: { type: 'choose', app, what: 'port' },
    };
  const { owner, isKith, where, own } = by;
  const otherwise = by.isServedElsewhere
    ? `Clients reach the app at its own address, ${own}`
    : `${isKith ? 'Publish' : 'Stop that program, publish'} another outside port, or give the app its own address: \`kith addresses:add ADDRESS -a ${app}\``;
  return {
    about: [app, host],
    ...(by.isHarmless && { severity: 'info' }),
    what: `Port ${ports} of "${app}" is taken on "${host}"${where === null ? '' : ` at ${where}`} by ${owner}`,
    hint: where === null ? otherwise : "Kith serves it on the host's other addresses",
    ...(where === null && own === undefined && { remedy: { type: 'add_address', app } }),
  };
}
