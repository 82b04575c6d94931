import { SERVICE_PORTS_MAX } from '../../../../src/ledger/groups/group-types.ts';
import type { Field } from '../file/field.ts';
import type { Planning, ServicePlan } from './plan-types.ts';

type Port = {
  readonly number: number;
  readonly field: Field;
  readonly isLoopback: boolean;
  readonly protocol: string | null;
};

/** Databases, brokers, mail, file transfer, remote desktops, games, debuggers and TLS. */
const NOT_HTTP = new Set([
  1025, 1080, 1194, 1433, 1521, 1883, 1935, 2022, 2181, 2222, 3306, 3389, 3478, 3890, 4222, 5005, 5044, 5222,
  5432, 5672, 5900, 6379, 6432, 6881, 8443, 8883, 9042, 9092, 9229, 9230, 9300, 9443, 11_211, 22_000, 25_565,
  26_257, 27_015, 27_017, 33_060, 51_413,
]);
const USUAL_HTTP = [80, 8080];

/** Chooses the port that the router serves, and lists all that other services can reach. */
export function planPorts(
  service: Field,
  planning: Planning,
): { readonly http: number | null; readonly ports: readonly number[] } {
  const read = (key: string): readonly Port[] =>
    service
      .get(key)
      .items()
      .flatMap((item) => portsOf(item, planning));
  const published = read('ports');
  const chosen = service.get('x-kith').get('http_port');
  const http = chosen.text() === 'false' ? null : (chosen.count() ?? guessHttp(published));
  for (const { number, field, isLoopback } of published.filter((port) => port.number !== http)) {
    const reason = isLoopback
      ? 'It is bound to loopback, so the router serves it only if you set x-kith.http_port'
      : 'The router serves one HTTP port per service (x-kith.http_port)';
    planning.note(field, `Only the project's services can reach port ${number}. ${reason}`);
  }
  const ports = [...new Set([...published, ...read('expose')].map(({ number }) => number))];
  if (ports.length > SERVICE_PORTS_MAX)
    planning.note(service, `Only the first ${SERVICE_PORTS_MAX} ports are opened`);
  return { http, ports };
}

/** The ports that texts mention as `NAME:PORT`, by name in lower case. */
export function mentionedPorts(texts: readonly string[]): ReadonlyMap<string, readonly number[]> {
  const mentions = texts
    .flatMap((text) => [...text.matchAll(/(?<![\w.-])([\w.-]+):([1-9]\d{1,4})(?![\w@.])/g)])
    .map(([, name = '', port]) => ({ name: name.toLowerCase(), port: Number(port) }))
    .filter(({ port }) => port <= 65_535);
  const byName = Map.groupBy(mentions, ({ name }) => name);
  return new Map([...byName].map(([name, same]) => [name, same.map(({ port }) => port)]));
}

/** Under Compose, services also reach undeclared ports. This opens each that the project mentions. */
export function withMentionedPorts(
  service: ServicePlan,
  mentions: ReadonlyMap<string, readonly number[]>,
): ServicePlan {
  const mentioned = service.names.flatMap((name) => mentions.get(name) ?? []);
  const ports = [...new Set([...service.ports, ...mentioned])].slice(0, SERVICE_PORTS_MAX);
  return { ...service, ports: ports.toSorted((a, b) => a - b) };
}

function guessHttp(published: readonly Port[]): number | null {
  const open = published.filter(({ isLoopback }) => !isLoopback);
  const unnamed = open.filter(({ protocol }) => protocol === null).map(({ number }) => number);
  return (
    open.find(({ protocol }) => protocol === 'http')?.number ??
    USUAL_HTTP.find((number) => unnamed.includes(number)) ??
    unnamed.find((number) => number >= 1_024 && !NOT_HTTP.has(number)) ??
    null
  );
}

function portsOf(field: Field, { note }: Planning): readonly Port[] {
  // The host's port number is replaced by the app's hostname.
  for (const key of ['published', 'name']) field.get(key);
  const target = field.get('target').mustText();
  const [first = 0, last = first] = target.split('-').map(Number);
  if (!/^[\d-]+$/.test(target) || first < 1 || last < first || last > 65_535)
    throw field.invalid(`expected a port from 1 to 65535, got "${target}"`);
  const address = field.get('host_ip').text() ?? '';
  const isLoopback = /^(?:127\.|\[?::1\]?$|localhost$)/.test(address);
  if (!isLoopback && !/^[0.:[\]]*$/.test(address))
    note(field, `The router listens on every host, not only at ${address}`);
  const protocol = field.get('app_protocol').text();
  const transport = field.get('protocol').text()?.toLowerCase() ?? 'tcp';
  if (transport !== 'tcp' || last - first >= SERVICE_PORTS_MAX) {
    note(
      field,
      `${target}/${transport} stays closed. A service can have ${SERVICE_PORTS_MAX} ports, and only for TCP`,
    );
    return [];
  }
  return Array.from({ length: last - first + 1 }, (_, index) => ({
    number: first + index,
    field,
    isLoopback,
    protocol,
  }));
}
