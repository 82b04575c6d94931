import type { PublishedPortResource } from '../../../../src/api/routing/published-port.ts';
import { numbersText } from '../../../../src/ledger/published-ports/port-range.ts';
import { otherPorts } from '../../../../src/ledger/traffic/web-ports-of.ts';
import type { TypeImage } from './export-images.ts';
import type { ExportedApp } from './read-app.ts';

/** The first host port of an app's web containers, and the variable of `.env` that replaces it. */
export type WebAddress = { readonly port: number; readonly variable: string };

type Process = Pick<TypeImage, 'defaults'> & { readonly type: string };

const WEB_PORT = 8080;

/** The entries of a service's `ports`. Web ports and limited ports are on loopback, because the rules are gone. */
export function servicePorts(
  app: ExportedApp,
  process: Process,
  port: number,
  web: WebAddress = { port: firstWebPort(app), variable: 'WEB_ADDRESS' },
): readonly string[] | undefined {
  const published = app.published
    .filter((each) => isOpened(app, process, each))
    .map(
      (each) =>
        `${each.admits?.allow.length ? '${PORTS_ADDRESS:-127.0.0.1}:' : ''}${publishedEntry(each, port)}`,
    );
  if (process.type !== 'web') return published.length === 0 ? undefined : published;
  const count = Math.max(1, quantityOf(app, 'web'));
  const at = (index: number): string => `127.0.0.1:${numbersText(web.port + index * count, count)}`;
  const others = process.defaults === null ? [] : otherWebPorts(app);
  return [
    `\${${web.variable}:-${at(0)}}:${port}`,
    ...others.map((each, index) => `${at(index + 1)}:${each}`),
    ...published,
  ];
}

export function webPortCount(app: ExportedApp): number {
  return Math.max(1, quantityOf(app, 'web')) * (1 + otherWebPorts(app).length);
}

/** The start of a run of host ports that are not published. */
export function firstWebPort(
  app: ExportedApp,
  published: readonly PublishedPortResource[] = app.published,
  from: number = WEB_PORT,
): number {
  const needed = webPortCount(app);
  return published
    .filter(({ protocol }) => protocol === 'tcp')
    .toSorted((a, b) => a.port - b.port)
    .reduce(
      (first, { port, count }) => (port < first + needed ? Math.max(first, port + count) : first),
      from,
    );
}

/** Docker cannot share a host's port between containers, and sends no PROXY header. */
export function isOpened(
  app: ExportedApp,
  { type, defaults }: Process,
  port: PublishedPortResource,
): boolean {
  return port.type === type && defaults !== null && !port.proxy_protocol && quantityOf(app, type) <= 1;
}

/** @param own the process's $PORT */
export function publishedEntry(
  { protocol, port, count, inside }: PublishedPortResource,
  own: number,
): string {
  return `${numbersText(port, count)}:${numbersText(inside ?? own, count)}/${protocol}`;
}

function otherWebPorts({ rules }: ExportedApp): readonly number[] {
  const https = rules['https-port'];
  return [...(https === undefined ? [] : [Number(https)]), ...otherPorts(new Map(Object.entries(rules)))];
}

function quantityOf({ formation }: ExportedApp, type: string): number {
  return formation.find((each) => each.type === type)?.quantity ?? 0;
}
