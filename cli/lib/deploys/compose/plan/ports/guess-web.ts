/* A Compose file rarely says what a port speaks, so these rules go by its number and its neighbours. */
import { PORT_MAX } from '../../../../../../src/ledger/published-ports/published-types.ts';
import { portsOf, type Mapping, type Port } from './mapping.ts';

/** A service's other ports. `udp` has a 1 at each number that it maps for UDP. */
type Neighbours = { readonly udp: Uint8Array; readonly hasMqtt: boolean };

/** Widespread databases, brokers and other programs. */
const SERVERS = [
  1025, 1080, 1194, 1433, 1521, 1883, 1935, 2022, 2181, 2222, 3306, 3389, 3478, 3890, 4222, 5005, 5044, 5222,
  5432, 5672, 5900, 6379, 6432, 6881, 8443, 8883, 9042, 9092, 9229, 9230, 9300, 9443, 11_211, 22_000, 25_565,
  26_257, 27_015, 27_017, 33_060, 51_413,
];
const MAIL = [1110, 1143, 1465, 1587, 1993, 1995, 2500, 2525, 3025, 3110, 3143, 4190, 10_024, 10_025, 11_332];
const GAMES_AND_VOICE = [
  2302, 2456, 2457, 2458, 3724, 3979, 5060, 5061, 5349, 6567, 7171, 7172, 7777, 7778, 8211, 10_011, 10_022,
  16_261, 16_262, 19_132, 26_900, 28_015, 28_016, 30_033, 30_120, 34_197, 42_420, 64_738,
];
/** Proxies, streams, brokers, databases and the like. */
const OTHERS = [
  1389, 1514, 1636, 1704, 1705, 2049, 2375, 2376, 3128, 3310, 3493, 4317, 5269, 5433, 5671, 5901, 6380, 6600,
  6667, 6697, 7687, 8118, 8388, 8554, 8555, 9050, 10_050, 10_051, 10_200, 10_300, 10_400, 26_379, 50_000,
  50_051, 58_846,
];
const NOT_WEB = new Set([...SERVERS, ...MAIL, ...GAMES_AND_VOICE, ...OTHERS]);
/** Servers of Minecraft and of Steam's games count up from their first port. */
const GAME_RANGES = [
  [25_500, 25_700],
  [27_000, 27_100],
] as const;
/** Host ports of mail, SSH and DNS. A container port that maps to one of them is not a web port. */
const NOT_WEB_OUTSIDE = new Set([22, 25, 53, 110, 143, 465, 587, 993, 995]);
const USUAL_HTTP = [80, 8080];
const USUAL_TLS = new Set([443, 4443, 5443, 6443, 7443, 8443, 8843, 8920, 8971, 9443, 10_443]);
/** Usual ports of web frameworks and of widespread programs. */
const KNOWN_WEB = new Set([
  ...USUAL_HTTP,
  ...USUAL_TLS,
  2283,
  2368,
  3000,
  3001,
  4000,
  4200,
  4533,
  5000,
  5173,
  5230,
  5601,
  5678,
  7878,
  8000,
  8081,
  8384,
  8888,
  8989,
  9000,
  9090,
  9091,
  9696,
  11_434,
  51_821,
]);
/** A longer range is for games, media or file transfer. */
const WEB_RANGE_MAX = 3;
/** These programs also publish a plain port, which is for their devices or agents. */
const PAGES_OF_IMAGES = [
  [/unifi/, 8443],
  [/portainer/, 9443],
  [/crafty/, 8443],
] as const;

/** The ports that probably serve web pages, the main one first. */
export function guessWebPorts(mappings: readonly Mapping[], image: string): readonly Port[] {
  const known = PAGES_OF_IMAGES.find(([name]) => name.test(image))?.[1];
  // The main port's networks also limit the others, so it must have the widest reach.
  const merits: readonly ((port: Port) => boolean)[] = [
    ({ reach }) => reach.allow === null,
    ({ reach }) => reach.tag !== 'loopback',
    ({ protocol }) => protocol === 'http',
    ({ number }) => number === known,
    ({ number, outside }) => number === 80 || outside === 80,
    ({ protocol }) => protocol === 'https',
    ({ number }) => number === 8080,
    (port) => !mayBeTls(port),
  ];
  const rank = (port: Port): number => merits.reduce((sum, has) => 2 * sum + Number(has(port)), 0);
  const neighbours = neighboursIn(mappings);
  return mappings
    .flatMap((mapping) => portsOf(mapping).filter((port) => isWeb(port, neighbours)))
    .sort((a, b) => rank(b) - rank(a));
}

/** No list has every game, so clients may need this port of the host even though it got the URL. */
export function isDoubtful({ number, outside, protocol, field }: Port): boolean {
  if (protocol !== null || !field.get('published').text()) return false;
  return !KNOWN_WEB.has(number) && ![...USUAL_HTTP, 443].includes(outside);
}

export function mayBeTls({ number, outside }: Pick<Port, 'number' | 'outside'>): boolean {
  return USUAL_TLS.has(number) || outside === 443;
}

function neighboursIn(mappings: readonly Mapping[]): Neighbours {
  const udp = new Uint8Array(PORT_MAX + 1);
  for (const { transport, first, count } of mappings)
    if (transport === 'udp') udp.fill(1, first, first + count);
  return { udp, hasMqtt: mappings.some(({ first }) => first === 1883 || first === 8883) };
}

function isWeb({ number, outside, count, protocol }: Port, { udp, hasMqtt }: Neighbours): boolean {
  if (protocol !== null) return protocol === 'http' || protocol === 'https';
  if (USUAL_HTTP.includes(number)) return true;
  if (count > WEB_RANGE_MAX || NOT_WEB_OUTSIDE.has(outside)) return false;
  if (USUAL_TLS.has(number)) return true;
  // Files list Mosquitto's WebSocket port, which is closed by default. A web dyno would wait for it.
  if (number === 9001 && hasMqtt) return false;
  // Games, DNS and file sharing use one number for TCP and UDP.
  if (udp[number] === 1) return false;
  if (number < 1_024) return number > 80 && number < 88;
  return !NOT_WEB.has(number) && !GAME_RANGES.some(([first, last]) => number >= first && number <= last);
}
