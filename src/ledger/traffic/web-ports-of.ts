import type { DynoPorts, PortProtocol } from './rule-types.ts';

type Rules = ReadonlyMap<string, string>;

/** Each is a name in the app's certificate and in multicast DNS. */
export const OTHER_PORTS_MAX = 20;

/** Null if the app's web dynos have one port, which speaks plain HTTP. */
export function webPortsOf(rules: Rules): DynoPorts | null {
  if (rules.size === 0) return null;
  const main = protocolOf(rules.get('protocol'));
  const https = Number(rules.get('https-port')) || null;
  const others = otherPorts(rules).map((port) => [port, protocolOf(rules.get(`port:${port}`))] as const);
  if (main === 'http' && https === null && others.length === 0) return null;
  return { main, https, others: Object.fromEntries(others) };
}

/** The ports that have their own hostnames, lowest first. */
export function otherPorts(rules: Rules): readonly number[] {
  return [...rules.keys()]
    .filter((key) => key.startsWith('port:'))
    .map((key) => Number(key.slice('port:'.length)))
    .sort((a, b) => a - b);
}

/** The first labels of those hostnames. An app's name starts with a letter, so no app can take one of them. */
export function portNames({
  name,
  routing,
}: {
  readonly name: string;
  readonly routing: Rules;
}): readonly string[] {
  return otherPorts(routing).map((port) => `${port}-${name}`);
}

function protocolOf(value: string | undefined): PortProtocol {
  return value === 'https' || value === 'auto' ? value : 'http';
}
