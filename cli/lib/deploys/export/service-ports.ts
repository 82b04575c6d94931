import type { PublishedPortResource } from '../../../../src/api/routing/published-port.ts';
import { numbersText } from '../../../../src/ledger/published-ports/port-range.ts';
import { otherPorts } from '../../../../src/ledger/traffic/web-ports-of.ts';
import type { TypeImage } from './export-images.ts';
import type { ExportedApp } from './read-app.ts';

type Process = Pick<TypeImage, 'defaults'> & { readonly type: string };

const WEB_PORT = 8080;

/** The entries of a service's `ports`. Web ports and limited ports are on loopback, because the rules are gone. */
export function servicePorts(
  app: ExportedApp,
  process: Process,
  port: number,
): readonly string[] | undefined {
  const published = app.published
    .filter((each) => isOpened(app, process, each))
    .map(
      (each) =>
        `${each.admits?.allow.length ? '${PORTS_ADDRESS:-127.0.0.1}:' : ''}${publishedEntry(each, port)}`,
    );
  if (process.type !== 'web') return published.length === 0 ? undefined : published;
  const count = Math.max(1, quantityOf(app, 'web'));
  const at = (index: number): string => `127.0.0.1:${numbersText(firstWebPort(app) + index * count, count)}`;
  const others = process.defaults === null ? [] : otherWebPorts(app);
  return [
    `\${WEB_ADDRESS:-${at(0)}}:${port}`,
    ...others.map((each, index) => `${at(index + 1)}:${each}`),
    ...published,
  ];
}

/** The start of a run of host ports that the app does not publish. */
export function firstWebPort(app: ExportedApp): number {
  const needed = Math.max(1, quantityOf(app, 'web')) * (1 + otherWebPorts(app).length);
  return app.published
    .filter(({ protocol }) => protocol === 'tcp')
    .toSorted((a, b) => a.port - b.port)
    .reduce(
      (first, { port, count }) => (port < first + needed ? Math.max(first, port + count) : first),
      WEB_PORT,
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
