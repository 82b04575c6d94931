/* Whether another host reaches this one's ports, and hears its multicast DNS. */
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import dnsPacket from 'dns-packet';
import { knock } from '../../../outside/knock.ts';
import {
  failed,
  passed,
  skipped,
  type CheckResource,
  type Finding,
} from '../../../src/api/monitoring/self-test.ts';
import { PlatformError } from '../../../src/errors.ts';
import { areNear, placesOf } from '../../../src/hosts/nearness/places.ts';
import type { PeerId } from '../../../src/ids.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import { parseMessage } from '../../../src/network/local-names/messages.ts';
import { isOn } from '../../../src/peer/local-wish.ts';
import { routerPlaces } from '../../../src/peer/routes/reach.ts';
import { placeOfMultiaddr } from '../../../src/place.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { LinkSockets } from '../../network/local-names/link-sockets.ts';
import { findLinks, type OpenLink } from '../../network/local-names/links.ts';
import { userPorts } from './describe-run.ts';
import { check, knockService, type KnockReply, type KnockRequest, type SelfTestParts } from './parts.ts';

const ASK_MS_MAX = 30_000;
const QUERIES = 10;
const QUERY_EVERY_MS = 500;
const PORTS = 'Ports, from another host';
const NAME = 'kith.local, from another host';
const QUERY = dnsPacket.encode({ type: 'query', questions: [{ name: DASHBOARD_NAME, type: 'A' }] });

export async function askToKnock(
  parts: SelfTestParts,
  signal: AbortSignal,
): Promise<readonly CheckResource[]> {
  const { localPeer, localNames, mesh } = parts;
  const peers = localPeer.peers();
  const others = peers.filter(({ peer }) => peer !== localPeer.self);
  const alive = others.filter(({ verdict }) => verdict === 'alive');
  const near = alive.find(({ peer }) => areNear(placesOf(peers), peer, localPeer.self));
  const other = near ?? alive[0];
  if (other === undefined) {
    const why = others.length === 0 ? 'The cluster has one host' : 'No other host is up';
    return [PORTS, NAME].map((title) => ({ title, ms: 0, ...skipped(why) }));
  }
  const ask = (request: KnockRequest): Promise<KnockReply> =>
    askPeer(mesh, other.peer, knockService, request, { withinMs: ASK_MS_MAX, signal });
  const ports = await check(PORTS, async () => {
    if (near === undefined && other.facts?.relayed?.[localPeer.self] !== undefined)
      return skipped('The other host is in another place, and uses a relay');
    // Only the ports for peers need to be open to other places.
    return judgePorts(await ask({ at: near === undefined ? 'peer-ports' : 'all-ports' }));
  });
  const name = await check(NAME, async () => {
    if (near === undefined) return skipped('The other hosts are in other places');
    if (!localNames.answers(DASHBOARD_NAME)) return skipped('This host answers for no local names');
    let isOver = false;
    const sent = query(
      linksOf(parts),
      () => undefined,
      () => isOver,
      ASK_MS_MAX / QUERY_EVERY_MS,
    );
    try {
      return judgeName(await ask({ at: 'name' }));
    } finally {
      isOver = true;
      await sent;
    }
  });
  return [ports, name];
}

function judgePorts({ ports = [] }: KnockReply): Finding {
  const closed = ports.filter(({ answer }) => answer !== 'open');
  if (closed.length === 0) return passed(`Open: ${ports.map(({ port }) => port).join(', ')}`);
  return failed(
    `Not open: ${closed.map(({ port, answer }) => `${port} (${answer})`).join(', ')}. A firewall probably blocks them`,
    "Allow them in this host's firewall, such as ufw, and in your provider's. See `kith help docs/hosts/networks.md`",
  );
}

function judgeName({ name }: KnockReply): Finding {
  if (name === 'answered') return passed();
  if (name === 'apart') return skipped('The hosts are not on one local network');
  return failed(
    name === 'unheard'
      ? "The other host does not hear this one's multicast. A firewall, switch or access point drops it"
      : 'No answer arrived for the name',
    'Allow UDP port 5353 on both hosts, and turn off client isolation in the access point',
  );
}

/** The other host's part. */
export async function knockAt(parts: SelfTestParts, peer: PeerId, { at }: KnockRequest): Promise<KnockReply> {
  const { state } = parts.loop;
  const facts = state.facts.get(peer);
  if (facts === undefined)
    throw new PlatformError('unavailable', 'The host does not know your addresses yet');
  if (at === 'name') return { name: await listenFor(linksOf(parts), facts.hosts) };
  const [{ host, port: router }] = routerPlaces(state, facts);
  const meshes = facts.addrs.mesh.flatMap((addr) => placeOfMultiaddr(addr) ?? []);
  const mesh = meshes.find((place) => place.host === host) ?? meshes[0];
  const { api, apps } = userPorts(facts);
  const ports = [
    ...(mesh === undefined ? [] : [mesh.port]),
    router,
    ...(at === 'all-ports' ? [api, ...apps] : []),
  ];
  return {
    ports: await Promise.all(ports.map(async (port) => ({ port, answer: await knock({ host, port }) }))),
  };
}

/** This host may answer its own query, so only a packet from the asker proves that multicast gets through. */
async function listenFor(
  own: readonly OpenLink[],
  addresses: readonly string[],
): Promise<KnockReply['name']> {
  const links = own.filter((link) => addresses.some((address) => isOn(link, address)));
  if (links.length === 0) return 'apart';
  let [isHeard, isAnswered] = [false, false];
  const onPacket = (bytes: Buffer, from: string): void => {
    const message = parseMessage(bytes);
    isHeard ||= addresses.includes(from);
    isAnswered ||=
      message?.isResponse === true &&
      message.records.some(({ name, address }) => name === DASHBOARD_NAME && address !== null);
  };
  await query(links, onPacket, () => isHeard && isAnswered, QUERIES);
  return isHeard ? (isAnswered ? 'answered' : 'unanswered') : 'unheard';
}

async function query(
  links: readonly OpenLink[],
  onPacket: (bytes: Buffer, from: string) => void,
  isDone: () => boolean,
  times: number,
): Promise<void> {
  const all = links.map((link) => new LinkSockets(link, (bytes, { host }) => onPacket(bytes, host)));
  await Promise.all(all.map((sockets) => sockets.open()));
  for (let sent = 0; sent < times && !isDone(); sent += 1) {
    for (const sockets of all) sockets.send({ bytes: QUERY });
    await sleep(QUERY_EVERY_MS);
  }
  await Promise.all(all.map((sockets) => sockets.close()));
}

function linksOf({ own, localPeer }: SelfTestParts): readonly OpenLink[] {
  const lasting = own.names.filter((address) => !localPeer.view().addresses.has(address));
  return findLinks(networkInterfaces(), lasting);
}
