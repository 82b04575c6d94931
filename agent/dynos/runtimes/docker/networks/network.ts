import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { isIPv4 } from 'node:net';
import { run, UNTIL_STUCK } from '../../../../../outside/run.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import { reasonOf, statusOf, type Engine } from '../../../../lib/docker/engine.ts';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';
import { suitsIpv6 } from '../side-effects/host-settings.ts';

/** Linux limits interface names to 15 characters. */
const BRIDGE_CHARS_MAX = 15;
const LABEL_NETWORK = 'kith.network';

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

/**
 * Finds or creates the network shared by all dynos in this Engine. Its bridge has a fixed name that can exist only
 * once. If several peers race to create it, all but one fail and use the winner's network.
 */
export async function ensureNetwork(engine: Engine, name: string): Promise<DynoNetwork> {
  const bridge = `${name}0`.slice(-BRIDGE_CHARS_MAX);
  const found = await findNetwork(engine, name);
  if (found !== null) return found;
  const hasIpv6 = suitsIpv6() && (await canIpv6());
  const made = await makeNetwork(engine, name, bridge, hasIpv6);
  if (!made.hasIpv6 || isFiltered()) return made;
  await engine.getNetwork(name).remove();
  return await makeNetwork(engine, name, bridge, false);
}

async function makeNetwork(
  engine: Engine,
  name: string,
  bridge: string,
  hasIpv6: boolean,
): Promise<DynoNetwork> {
  try {
    await engine.createNetwork({
      Name: name,
      CheckDuplicate: true,
      Driver: 'bridge',
      Options: {
        'com.docker.network.bridge.name': bridge,
        'com.docker.network.bridge.enable_icc': 'false',
      },
      Labels: { [LABEL_NETWORK]: 'dynos' },
      ...(hasIpv6 ? { EnableIPv6: true, IPAM: { Config: [{ Subnet: localPrefix(name) }] } } : {}),
    });
  } catch (cause) {
    const made = await findNetwork(engine, name);
    if (made !== null) return made;
    // With nftables, Docker refuses IPv6 on a host that does not forward it.
    if (hasIpv6) return await makeNetwork(engine, name, bridge, false);
    throw cannotMake(name, reasonOf(cause), cause);
  }
  const made = await findNetwork(engine, name);
  if (made === null) throw cannotMake(name, 'it was removed right after creation');
  return made;
}

async function findNetwork(engine: Engine, name: string): Promise<DynoNetwork | null> {
  try {
    const found = (await engine.getNetwork(name).inspect()) as {
      readonly Labels?: Record<string, string> | null;
      readonly Options?: Record<string, string> | null;
      readonly EnableIPv6: boolean;
      readonly IPAM?: {
        readonly Config?: readonly { readonly Gateway?: string; readonly Subnet?: string }[] | null;
      };
    };
    if (found.Labels?.[LABEL_NETWORK] === undefined) {
      const message = `Cannot use the Docker network "${name}": it was not created by Kith`;
      throw new PlatformError('conflict', message, { hint: `docker network rm ${name}` });
    }
    const bridge = found.Options?.['com.docker.network.bridge.name'] ?? '';
    const gateways = (found.IPAM?.Config ?? []).map(({ Gateway = '' }) => Gateway.split('/')[0] ?? '');
    const gateway = gateways.find((address) => isIPv4(address));
    if (gateway === undefined) {
      const message = `Cannot use the Docker network "${name}": it has no IPv4 gateway`;
      throw new PlatformError('unavailable', message, { hint: `docker network rm ${name}` });
    }
    const subnets = (found.IPAM?.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []);
    const hasLinkLocal = !found.EnableIPv6 && isFiltered() && (await canIpv6());
    return { name, bridge, gateway, subnets, hasIpv6: found.EnableIPv6, hasLinkLocal };
  } catch (error) {
    if (statusOf(error) === 404) return null;
    throw error;
  }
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
