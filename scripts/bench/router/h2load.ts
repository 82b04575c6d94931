import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { sumOf } from '../../../src/monitoring/metrics/request-counts.ts';
import { cpuOf } from '../usage.ts';
import { SETTLE_MS } from './measure.ts';
import { BROWSER_HEADERS, type Shape } from './shapes.ts';

/** A proxy in front of one app. Only the time of `pids` counts. */
export type Target = {
  readonly app: string;
  readonly ports: Readonly<Record<Shape['protocol'], number>>;
  readonly pids: readonly number[];
};

/** The part of a turn that counts. Before it, clients connect. After it, fewer requests are in flight. */
const PERCENT = { from: 20, to: 90 };
const WITHIN_MS = 120_000;

/**
 * Requests per second of the proxy's CPU time. Throws if a request fails.
 * @param bodyFile the body of a POST
 */
export async function requestsPerCpuSecond(
  { app, ports, pids }: Target,
  { title, protocol, path, isPost }: Shape,
  bodyFile: string,
  requests: number,
): Promise<number> {
  const port = ports[protocol];
  const args = [
    ...(protocol === 'h2' ? ['-c16', '-m4'] : ['--h1', '-c64']),
    ...(isPost ? ['-d', bodyFile] : []),
    ...BROWSER_HEADERS.flatMap((header) => ['-H', header]),
    `--requests=${requests}`,
    '--groups=X25519',
    `--connect-to=127.0.0.1:${port}`,
    `${protocol === 'http' ? 'http' : 'https'}://${app}.localhost:${port}${path}`,
  ];
  const child = spawn('h2load', args, { stdio: ['ignore', 'pipe', 'inherit'], timeout: WITHIN_MS });
  const cpuMs = (): number => sumOf(pids.map(cpuOf));
  const used = { before: NaN, after: NaN };
  let output = '';
  createInterface(child.stdout).on('line', (line) => {
    if (line === `progress: ${PERCENT.from}% done`) used.before = cpuMs();
    else if (line === `progress: ${PERCENT.to}% done`) used.after = cpuMs();
    else output += `${line}\n`;
  });
  await once(child, 'close');
  await sleep(SETTLE_MS);
  const counted = (requests * (PERCENT.to - PERCENT.from)) / 100;
  const rate = (1_000 * counted) / (used.after - used.before);
  const isRightProtocol = output.includes('Application protocol: h2') === (protocol === 'h2');
  if (!(rate > 0) || !isRightProtocol || !output.includes(`status codes: ${requests} 2xx`))
    throw new Error(`"${title}" failed on port ${port}:\n${output}`);
  return rate;
}
