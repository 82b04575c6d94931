/* Asks who is on the network, and reads the answers from the kernel's neighbour table. */
import { isIPv6 } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { findLink, type FoundLink } from '../../lib/network-helper/find-link.ts';
import { ipList, tryIp } from '../run.ts';
import { solicit } from './solicit.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';

export type Network = Extract<FoundLink, { tag: 'found' }>;
type Neighbour = { readonly dst: string; readonly lladdr?: string; readonly state?: readonly string[] };
type Question = { readonly waitsMs: readonly number[]; readonly isProof: (entry: Neighbour) => boolean };

/** How long to wait after each request. The kernel itself would repeat a request only after a second. */
const WAITS_MS = [5, 95, 200];
/** Wi-Fi devices that save power answer late. */
const PATIENT_WAITS_MS = [...WAITS_MS, 700];
const WITNESSES_MAX = 8;

/** Equal questions share one answer, or each would delete the entry that the other waits for. */
const asking = new Map<string, Promise<boolean>>();

export function mustFindLink(address: string): Network {
  const found = findLink(address);
  if (found.tag === 'found') return found;
  throw new Error(`${address} is not a free address of a connected network`);
}

export async function isAnswered(address: string): Promise<boolean> {
  return answers(mustFindLink(address).link, [address]);
}

/**
 * Other neighbours count too, so that addresses still move while the gateway restarts. So does any frame that arrives,
 * because a standby may never have met the clients that are now asking for the address.
 */
export async function reaches(address: string): Promise<boolean> {
  const network = mustFindLink(address);
  const gateways = await gatewaysOf(network);
  if (gateways.length === 0 || (await answers(network.link, gateways))) return true;
  const [before, witnesses] = await Promise.all([framesOn(network.link), witnessesOf(network, address)]);
  if (await answers(network.link, witnesses, { waitsMs: PATIENT_WAITS_MS })) return true;
  return (await framesOn(network.link)) > before;
}

async function framesOn(link: string): Promise<number> {
  type Counts = { readonly stats64?: { readonly rx: { readonly packets: number } } };
  const [counts] = await ipList<Counts>('-statistics', 'link', 'show', 'dev', link);
  return counts?.stats64?.rx.packets ?? 0;
}

/** Devices that should answer: the gateways, then the neighbours that this host has heard from. */
export async function witnessesOf(network: Network, except: string): Promise<readonly string[]> {
  const [gateways, table] = await Promise.all([gatewaysOf(network), neighboursOn(network.link)]);
  // IPv6 routers and many devices are known only by their link-local address.
  const isNear = (dst: string): boolean =>
    isInNetwork(dst, network.cidr) || (isIPv6(except) && dst.startsWith('fe80:'));
  const known = table
    .filter(({ dst, lladdr }) => lladdr !== undefined && dst !== except && isNear(dst))
    .toSorted((a, b) => Number(isFresh(b)) - Number(isFresh(a)));
  return [...new Set([...gateways, ...known.map(({ dst }) => dst)])].slice(0, WITNESSES_MAX);
}

/** Whether any of the addresses answers on this interface now. An administrator's static entry counts as an answer. */
export function answers(
  link: string,
  addresses: readonly string[],
  { waitsMs = WAITS_MS, isProof = isHeard }: Partial<Question> = {},
): Promise<boolean> {
  const key = [link, ...addresses].join(' ');
  const answer =
    asking.get(key) ?? ask(link, addresses, { waitsMs, isProof }).finally(() => asking.delete(key));
  asking.set(key, answer);
  return answer;
}

async function ask(
  link: string,
  addresses: readonly string[],
  { waitsMs, isProof }: Question,
): Promise<boolean> {
  const entries = async (): Promise<readonly Neighbour[]> =>
    (await neighboursOn(link)).filter(({ dst }) => addresses.includes(dst));
  if (addresses.length === 0) return false;
  if ((await entries()).some(({ state }) => state?.includes('PERMANENT'))) return true;
  for (const ms of waitsMs) {
    await solicit(link, addresses);
    await sleep(ms);
    if ((await entries()).some(isProof)) return true;
  }
  await tryIp(...addresses.map((address) => `neigh del ${address} dev ${link}`));
  return false;
}

export async function gatewaysOf({ link, cidr }: Network): Promise<readonly string[]> {
  const family = isIPv6(cidr.replace(/\/.*/, '')) ? '-6' : '-4';
  const routes = await ipList<{ readonly gateway?: string }>(family, 'route', 'show', 'default', 'dev', link);
  return [...new Set(routes.flatMap(({ gateway }) => gateway ?? []))];
}

function neighboursOn(link: string): Promise<readonly Neighbour[]> {
  return ipList('neigh', 'show', 'dev', link);
}

function isHeard({ lladdr }: Neighbour): boolean {
  return lladdr !== undefined;
}

/** Only a reply sent to our MAC address gives this state. A neighbour's own broadcast does not. */
export function isFresh({ state }: Neighbour): boolean {
  return state?.includes('REACHABLE') === true;
}
