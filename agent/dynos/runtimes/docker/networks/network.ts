import { createHash } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { isIPv4 } from 'node:net';
import { dirname, join } from 'node:path';
import type { Logger } from 'pino';
import { replaceFile } from '../../../../../outside/replace.ts';
import { run, UNTIL_STUCK } from '../../../../../outside/run.ts';
import { chooseRange, gatewayOf } from '../../../../../src/dynos/networks/address-ranges.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import {
  isAway,
  nullIfNotFound,
  reasonOf,
  statusOf,
  within,
  type Engine,
} from '../../../../lib/docker/engine.ts';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';
import { suitsIpv6 } from '../side-effects/host-settings.ts';
import { hostRoutes, mainRoutes } from './host-routes.ts';
import { hostNameServers } from './name-servers.ts';

/** Linux limits interface names to 15 characters. */
const BRIDGE_CHARS_MAX = 15;
const LABEL_NETWORK = 'kith.network';
const BRIDGE_OPTION = 'com.docker.network.bridge.name';
const ASK_MS_MAX = 60_000;
/** Another program may take the chosen range first, or the Engine may keep it for a network that it has lost. */
const REFUSALS_MAX = 5;

export type DynoNetwork = {
  readonly name: string;
  readonly bridge: string;
  /** This host's IPv4 address on the bridge, where dynos reach internal ports. */
  readonly gateway: string;
  readonly subnets: readonly string[];
  readonly hasIpv6: boolean;
  /** See `link-local.ts`. */
  readonly hasLinkLocal?: boolean;
};

/** The id changes when the network is rebuilt. */
type FoundNetwork = DynoNetwork & { readonly id: string; readonly hadDuplicates: boolean };

type Inspected = {
  readonly Id: string;
  readonly Name: string;
  readonly Labels?: Record<string, string> | null;
  readonly Options?: Record<string, string> | null;
  readonly EnableIPv6: boolean;
  readonly IPAM?: {
    readonly Config?: readonly { readonly Gateway?: string; readonly Subnet?: string }[] | null;
  };
  readonly Containers?: Record<string, { readonly Name: string }> | null;
};

/**
 * The dynos' network at the agent's start. Its range is noted in `dir`, because owners put it into firewall rules and
 * lists of trusted proxies, and so a lost network should get it again.
 */
export async function openNetwork(
  engine: Engine,
  name: string,
  dir: string,
  log: Logger,
): Promise<DynoNetwork> {
  const path = join(dir, 'docker', 'network-range');
  const former = /^(?:\d+\.){3}\d+\/\d+$/.exec(textOrEmpty(path))?.[0] ?? null;
  const network = await ensureNetwork(engine, name, former, log).catch((err: unknown) => {
    if (former === null || !(err instanceof PlatformError) || err.code !== 'unavailable') throw err;
    // The rest of the agent can run. network-keeper.ts tries again, and reports the problem.
    return {
      name,
      bridge: bridgeNameOf(name),
      gateway: gatewayOf(former),
      subnets: [former],
      hasIpv6: false,
    };
  });
  if (rangeOf(network) !== former)
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
      .then(() => replaceFile(path, rangeOf(network)))
      .catch((err: unknown) => log.warn({ err }, "could not note the range of the dynos' network"));
  return network;
}

/**
 * Finds or creates the network shared by all dynos in this Engine. Its bridge has a fixed name that can exist only
 * once. If several peers race to create it, all but one fail and use the winner's network.
 * @param noted the range that the network had when this peer last used it
 */
export async function ensureNetwork(
  engine: Engine,
  name: string,
  noted: string | null = null,
  log?: Logger,
): Promise<DynoNetwork> {
  const found = await findNetwork(engine, name, log);
  if (found !== null) return found;
  const bridge = bridgeNameOf(name);
  // The bridge is still there if the Engine has lost its database.
  const former = noted ?? mainRoutes().find(({ device }) => device === bridge)?.range ?? null;
  const create = async (hasIpv6: boolean, refused: readonly string[] = []): Promise<FoundNetwork> => {
    const range = await freeRange(engine, bridge, former, refused);
    return await makeNetwork(engine, { name, bridge, hasIpv6 }, range).catch((error: unknown) => {
      // The Engine has no code for this refusal.
      if (range === null || refused.length === REFUSALS_MAX || !/overlap/.test(reasonOf(error))) throw error;
      return create(hasIpv6, [...refused, range]);
    });
  };
  let made = await create(suitsIpv6() && (await canIpv6()));
  if (made.hasIpv6 && !isFiltered()) {
    await ask(engine.getNetwork(made.id).remove());
    made = await create(false);
  }
  if (former !== null)
    log?.warn({ network: name, range: rangeOf(made), former }, "rebuilt the dynos' network");
  return made;
}

/** The IPv4 range. */
export function rangeOf({ subnets }: Pick<DynoNetwork, 'subnets'>): string {
  return subnets.find((subnet) => !subnet.includes(':')) ?? '';
}

/**
 * A range that the host uses for nothing else, or null. Docker itself looks only at the main table, and only at routes
 * without a gateway.
 */
export async function freeRange(
  engine: Engine,
  bridge: string,
  former: string | null,
  refused: readonly string[] = [],
): Promise<string | null> {
  type Info = { readonly DefaultAddressPools?: readonly { Base: string; Size: number }[] | null };
  const [info, networks] = await ask(Promise.all([engine.info() as Promise<Info>, listNetworks(engine)]));
  return chooseRange({
    routes: await hostRoutes(),
    bridge,
    taken: [...networks.flatMap(subnetsOf), ...refused, ...hostNameServers()],
    pools: (info.DefaultAddressPools ?? []).map(({ Base, Size }) => ({ base: Base, size: Size })),
    former,
  });
}

/** @param range null leaves the choice to the Engine */
export async function makeNetwork(
  engine: Engine,
  { name, bridge, hasIpv6 }: Pick<DynoNetwork, 'name' | 'bridge' | 'hasIpv6'>,
  range: string | null,
): Promise<FoundNetwork> {
  const Config = [
    ...(range === null ? [] : [{ Subnet: range, Gateway: gatewayOf(range) }]),
    ...(hasIpv6 ? [{ Subnet: localPrefix(name) }] : []),
  ];
  try {
    await ask(
      engine.createNetwork({
        Name: name,
        CheckDuplicate: true,
        Driver: 'bridge',
        Options: { [BRIDGE_OPTION]: bridge, 'com.docker.network.bridge.enable_icc': 'false' },
        Labels: { [LABEL_NETWORK]: 'dynos' },
        IPAM: { Config },
        ...(hasIpv6 && { EnableIPv6: true }),
      }),
    );
  } catch (cause) {
    if (isAway(cause)) throw cause;
    const made = await findNetwork(engine, name);
    if (made !== null) return made;
    // With nftables, Docker refuses IPv6 on a host that does not forward it.
    if (hasIpv6) return await makeNetwork(engine, { name, bridge, hasIpv6: false }, range);
    throw cannotMake(name, reasonOf(cause), cause);
  }
  const made = await findNetwork(engine, name);
  if (made === null) throw cannotMake(name, 'it was removed right after creation');
  return made;
}

/** Also removes the duplicates that Engines before 25 allow, because no container can join a name that is ambiguous. */
export async function findNetwork(engine: Engine, name: string, log?: Logger): Promise<FoundNetwork | null> {
  const listed = (await ask(listNetworks(engine))).filter(({ Name }) => Name === name);
  const all = (await Promise.all(listed.map(({ Id }) => inspect(engine, Id)))).filter(
    (each) => each !== null,
  );
  const isOurs = ({ Labels }: Inspected): boolean => Labels?.[LABEL_NETWORK] !== undefined;
  const foreign = all.find((each) => !isOurs(each));
  if (foreign !== undefined) {
    const message = `Cannot use the Docker network "${name}": it was not created by Kith`;
    throw new PlatformError('conflict', message, {
      hint: `docker network rm ${all.length === 1 ? name : foreign.Id}`,
    });
  }
  const endpoints = ({ Containers }: Inspected): number => Object.keys(Containers ?? {}).length;
  const isUsable = (each: Inspected): boolean =>
    rangeOf({ subnets: subnetsOf(each) }) !== '' && each.Options?.[BRIDGE_OPTION] === bridgeNameOf(name);
  const [found] = all.filter(isUsable).sort((a, b) => endpoints(b) - endpoints(a) || (a.Id < b.Id ? -1 : 1));
  for (const { Id } of all.filter((each) => each !== found)) {
    await removeNetwork(engine, Id);
    log?.warn({ network: name, id: Id }, "removed a damaged or duplicate entry of the dynos' network");
  }
  if (found === undefined) return null;
  const subnets = subnetsOf(found);
  const gateways = (found.IPAM?.Config ?? []).map(({ Gateway = '' }) => Gateway.split('/')[0] ?? '');
  const gateway = gateways.find((address) => isIPv4(address)) ?? gatewayOf(rangeOf({ subnets }));
  const hasLinkLocal = !found.EnableIPv6 && isFiltered() && (await canIpv6());
  const bridge = bridgeNameOf(name);
  const network = { name, bridge, gateway, subnets, hasIpv6: found.EnableIPv6, hasLinkLocal };
  return { ...network, id: found.Id, hadDuplicates: all.length > 1 };
}

/** Disconnects all containers first. An endpoint whose container is gone is known only by its name. */
export async function removeNetwork(engine: Engine, id: string): Promise<void> {
  const network = engine.getNetwork(id);
  const unlessRefused = (error: unknown): void => {
    if (statusOf(error) === null) throw error;
  };
  for (const { Name } of Object.values((await inspect(engine, id))?.Containers ?? {}))
    await ask(network.disconnect({ Container: Name, Force: true })).catch(unlessRefused);
  await ask(network.remove())
    .catch(nullIfNotFound)
    .catch((cause: unknown) => {
      if (statusOf(cause) === null) throw cause;
      throw new PlatformError('unavailable', `Cannot remove a damaged dyno network: ${reasonOf(cause)}`, {
        cause,
      });
    });
}

function listNetworks(engine: Engine): Promise<readonly Inspected[]> {
  return engine.listNetworks() as Promise<readonly Inspected[]>;
}

function inspect(engine: Engine, id: string): Promise<Inspected | null> {
  return ask(engine.getNetwork(id).inspect() as Promise<Inspected>).catch(nullIfNotFound);
}

function subnetsOf({ IPAM }: Inspected): readonly string[] {
  return (IPAM?.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []);
}

function bridgeNameOf(name: string): string {
  return `${name}0`.slice(-BRIDGE_CHARS_MAX);
}

function ask<T>(request: Promise<T>): Promise<T> {
  return within(ASK_MS_MAX, "a request about the dynos' network", request);
}

function cannotMake(name: string, reason: string, cause?: unknown): PlatformError {
  const message = `Cannot create the dyno network "${name}": ${reason}`;
  return new PlatformError('unavailable', message, { cause });
}

/** A unique local IPv6 prefix. Every host can use the same one, because its addresses never leave the host. */
function localPrefix(name: string): string {
  const hash = createHash('sha256').update(name).digest('hex');
  return `fd6b:6974:68${hash.slice(0, 2)}:${hash.slice(2, 6)}::/64`;
}

/** IPv6 is enabled only if the firewall can filter it. */
async function canIpv6(): Promise<boolean> {
  try {
    const disabled = await readFile('/proc/sys/net/ipv6/conf/all/disable_ipv6', 'utf8');
    if (disabled.trim() !== '0' || !isFiltered(true)) return false;
    if (process.getuid?.() === 0) await run('ip6tables', ['-w', '10', '-S'], UNTIL_STUCK);
    return true;
  } catch {
    // The host lacks either IPv6 or ip6tables.
    return false;
  }
}

/**
 * Whether ip6tables rules apply between containers on the same bridge.
 * @param unknown the result if br_netfilter is not loaded. Since 27.3 the Engine loads it only when a network needs it.
 */
function isFiltered(unknown = false): boolean {
  const setting = textOrEmpty('/proc/sys/net/bridge/bridge-nf-call-ip6tables').trim();
  return setting === '' ? unknown : setting === '1';
}
