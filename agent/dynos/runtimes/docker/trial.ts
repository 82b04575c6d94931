import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { DEFAULT_SIZE } from '../../../../src/dyno-sizes.ts';
import type { AppId, BlobId, DynoId } from '../../../../src/ids.ts';
import { createContainer, socketPathOf, unlessGone, within } from '../../../lib/docker/engine.ts';
import { StackEngine } from '../../../lib/docker/stack-engine.ts';
import { launchText } from '../lib/launch-text.ts';
import type { NetworkHolder, NetworkHolders } from './networks/network-holders.ts';
import { containerOf } from './container-spec.ts';
import { withSelinuxLabels } from '../../../lib/docker/selinux.ts';
import { cannotRunDynos, factsOf, setupOf } from './engine-facts.ts';
import { helperContainer } from './labels.ts';
import type { DockerParts } from './parts.ts';

const RUN_MS_MAX = 60_000;
const CONNECT_MS_MAX = 5_000;
/** A distinctive exit status, which proves that the command and its config vars reached the container. */
const STATUS = 61;
/** No dyno listens on this port, so a reachable container refuses the connection immediately. */
const CLOSED_PORT = 1;

/**
 * Runs a trial container configured like a dyno, once per Engine setup and host boot. Some Engines respond but cannot
 * run dynos: the host cannot reach the networks of an Engine that is rootless or in a VM, and an Engine installed as a
 * snap cannot see all of the host's files.
 * @throws PlatformError `unavailable` with the reason
 */
export async function tryDyno(
  parts: DockerParts,
  dir: string,
  networkHolders: Pick<NetworkHolders, 'take' | 'adopt'>,
): Promise<void> {
  const facts = await factsOf(parts.engine);
  // Two Engines on one host can report the same setup.
  const tried = `${socketPathOf(parts.engine)} ${setupOf(facts)} ${parts.stackImage}`;
  const engine = createHash('sha256').update(tried).digest('hex').slice(0, 16);
  // All agents that run as root share one result, until the host reboots.
  const record = process.getuid?.() === 0 ? `/run/kith-tried-${engine}` : join(dir, 'docker', 'tried');
  if ((await readFile(record, 'utf8').catch(() => '')) === tried) return;
  // The runtime opens without the stack only while dynos run, which is proof enough.
  if ((await new StackEngine(parts.engine).image(parts.stackImage)) === null) return;
  try {
    const networkHolder = await networkHolders.take();
    await runOne(parts, networkHolder);
    networkHolders.adopt(networkHolder);
  } catch (cause) {
    throw cannotRunDynos(facts, cause);
  }
  // If the write fails, the next start repeats the trial.
  await writeFile(record, tried).catch(() => undefined);
}

async function runOne(
  { engine, peer, files, stackImage, isolation, network }: DockerParts,
  networkHolder: NetworkHolder,
): Promise<void> {
  const env = { HOME: '/tmp', TRIAL_STATUS: String(STATUS) };
  const name = 'trial';
  const launchFile = await files.write(name, launchText(env, 'exit $TRIAL_STATUS'));
  const spec = {
    dyno: name as DynoId,
    app: name as AppId,
    name,
    command: '',
    slug: { id: name as BlobId, path: '', format: 'slug', layers: [] },
    env,
    web: false,
    size: DEFAULT_SIZE,
    volumes: [],
    attach: null,
    labels: {},
  } as const;
  const { diskMiB } = isolation.disk;
  const place = { peer, image: stackImage, imageUser: '', networkHolder, port: null, launchFile, diskMiB };
  // As a helper, a leftover container is removed at the next start instead of being adopted as a dyno.
  const made = await withSelinuxLabels(engine, {
    ...containerOf(spec, place),
    ...helperContainer('self-test', place),
  });
  const container = await createContainer(engine, made, RUN_MS_MAX);
  try {
    await within(RUN_MS_MAX, 'a request to start a container', container.start());
    const exit = container.wait() as Promise<{ StatusCode: number }>;
    const { StatusCode } = await within(RUN_MS_MAX, "a request for a container's exit status", exit);
    if (StatusCode !== STATUS)
      throw new Error(`containers cannot read files mounted from this host (status ${StatusCode})`);
    const [address] = networkHolder.hosts;
    if (address === undefined || !(await isOnBridge(address, network.bridge)) || !(await leadsTo(address)))
      throw new Error(`this host cannot reach its containers (${address ?? 'no address'})`);
  } finally {
    await unlessGone(container.remove({ force: true, v: true }));
    await files.remove(name);
  }
}

/** Without the bridge, a connection takes the default route, where a router or VPN may answer in the container's place. */
async function isOnBridge(address: string, bridge: string): Promise<boolean> {
  // The kernel prints addresses as numbers in the host's byte order.
  const bits = Buffer.from(address.split('.').map(Number)).readInt32LE();
  return (await readFile('/proc/self/net/route', 'utf8')).split('\n').some((line) => {
    const { 0: device, 1: network = '', 7: mask = '' } = line.split('\t');
    return device === bridge && ((bits ^ parseInt(network, 16)) & parseInt(mask, 16)) === 0;
  });
}

/** Whether the address is reachable. A refused connection counts as reachable. */
async function leadsTo(address: string): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const socket = createConnection({ host: address, port: CLOSED_PORT, timeout: CONNECT_MS_MAX });
  socket.on('connect', () => resolve(true));
  socket.on('timeout', () => resolve(false));
  socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
  try {
    return await promise;
  } finally {
    socket.destroy();
  }
}
