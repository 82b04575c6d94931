/* A home with two hosts, a rented server that joins it, and two strangers. The installer chooses the hosts' settings. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { savedSettings, settingsFile } from '../../../cli/lib/hosts/service/settings.ts';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import { inNetwork } from '../../lib/agent-process.ts';
import { builtLauncher } from '../../lib/built-kith.ts';
import { must, run } from '../../lib/kith.ts';
import { writeProgramImage } from '../../lib/program-image.ts';
import { writeSmallStack } from '../../lib/small-stack.ts';
import { allAlive } from '../check.ts';
import type { Box } from '../sites/box.ts';
import { ip, runIn, type Segment } from '../sites/segment.ts';
import { soon, type Steps } from '../sites/steps.ts';
import type { World } from '../sites/world.ts';
import { startCapture, type Capture } from './capture.ts';
import { install } from './install.ts';
import type { Tour } from './visit.ts';

type Cast = {
  readonly world: World;
  readonly lan: Segment;
  readonly nas: Box;
  readonly pi: Box;
  readonly server: Box;
  /** Network namespaces. The neighbour is another customer of the server's provider. */
  readonly laptop: string;
  readonly neighbour: string;
  readonly captures: Readonly<Record<string, Capture>>;
  /** By description. None may cross a link in plain text. */
  readonly secrets: Map<string, string>;
};

const HERE = import.meta.dirname;
const SERVER = { public: '203.0.113.1', ipv6: '2001:db8:1::1', private: '10.0.0.1' } as const;
const HOME_ROUTER = '203.0.113.100';
/** The home's router forwards these to the NAS: the first two for visitors, and the others for the rented server. */
const FORWARDED = '80, 443, 6001, 7001';
const [DOMAIN, PORT] = ['shop.example.com', 4_404];
const PRIVATE_DOMAINS = ['stock.lan', 'stock.internal', 'stock.home.arpa'];
const PREVIEW = 'shop-pr-7';
const [PASSWORD, LOGIN, KEY, ROW] = [
  'four-quiet-hosts',
  'the-shops-password',
  'key-of-the-bank',
  'a-customers-name',
];
const MARKER = 'a-harmless-marker';
const [SHOP, STOCK] = [
  ['-a', 'shop'],
  ['-a', 'stock'],
] as const;
const WITHIN_MS = 600_000;

const NAMES = ['shop', 'stock', PREVIEW, 'files-store', 'kith-postgresql'];
const PAGES = [
  ...[DOMAIN, ...PRIVATE_DOMAINS, ...NAMES.flatMap((app) => [`${app}.localhost`, `${app}.local`])].flatMap(
    (name) => [`${name}/`, `${name}/api/`, `${name}/open/`],
  ),
  ...['kith.local', 'localhost'].flatMap((name) =>
    ['', 'trust', 'health', 'metrics', 'apps', 'kith/ca.pem', 'v2/', 'shop.git/info/refs'].map(
      (path) => `${name}/${path}`,
    ),
  ),
];
/** The domain asks for its login everywhere but at the exempt path. */
const SITE = ['http', 'https'].flatMap((scheme) =>
  ['/ 401', '/api/ 401', '/open/ 200'].map((page) => `${scheme}://${DOMAIN}${page}`),
);
/** These admit only the cluster's hosts. */
const MESH = ['6001 tcp', '7001 tcp'];

export const STRANGER_STEPS: Steps<Cast> = {
  'the installer sets up two hosts at home': installHome,
  'the owner runs apps, a preview, a database and a Compose project': furnish,
  'a rented server joins, and the owner publishes one domain and one port': publish,
  'the owner signs in, sets a config var, pushes and uses the database from a laptop': work,
  'the laptop reaches the private names and ports, and the preview asks for its login': visitAtHome,
  'strangers reach only what the owner has published': visitAsStrangers,
  'a server with the settings of an earlier installer adds only its API': forgetSettings,
  'no link has carried a secret in plain text': searchCaptures,
};

export async function openStrangers(world: World): Promise<Cast> {
  const { internet } = world;
  const { lan } = await world.addPremises('home');
  const kit = { hasDocker: true };
  const [nas, pi] = [await world.addBox(lan, 1, kit), await world.addBox(lan, 2, kit)];
  const server = await world.addBox(internet, 1, kit);
  const [laptop, neighbour] = [await lan.plug(9), await internet.plug(9)];
  // The provider's customers share a public network, a private one, and one for IPv6.
  for (const [namespace, number] of [
    [server.network, 1],
    [neighbour, 9],
  ] as const)
    await ip(
      namespace,
      `address add 10.0.0.${number}/24 dev eth0`,
      `address add 2001:db8:1::${number}/64 dev eth0 nodad`,
      'route add ::/0 via fe80::fe dev eth0',
    );
  // The neighbour also tries the addresses of the server's containers.
  await ip(neighbour, `route replace default via ${SERVER.private}`);
  // The other stranger is at the internet's gateway, with addresses in other networks.
  await ip(
    internet.namespace,
    'address add 198.51.100.9/32 dev br0',
    `route replace ${internet.address(0)}/24 dev br0 src 198.51.100.9`,
    'address add fe80::fe/64 dev br0 nodad',
    'address add 2001:db8:2::9/128 dev br0 nodad',
    'route add 2001:db8:1::/64 dev br0',
  );
  await ip(lan.namespace, `route add default via ${internet.address(254)}`);
  const forward = `iifname "uplink" tcp dport { ${FORWARDED} } dnat to ${nas.address}`;
  await runIn(lan.namespace, 'nft', `insert rule ip gateway refuse tcp dport { ${FORWARDED} } accept`);
  await runIn(
    lan.namespace,
    'nft',
    `add chain ip gateway web { type nat hook prerouting priority -100; ${forward}; }`,
  );

  const stack = join(world.dir, 'stack.tar');
  await writeSmallStack(`${stack}.zst`);
  must(await run('zstd', ['-d', `${stack}.zst`]));
  for (const { engine } of [nas, pi, server]) if (engine) engine.stackFile = stack;
  const captures = { home: await startCapture(world, lan), internet: await startCapture(world, internet) };
  const secrets = new Map(
    Object.entries({ "owner's password": PASSWORD, "app's password": LOGIN, 'config var': KEY, row: ROW }),
  );
  return { world, lan, nas, pi, server, laptop, neighbour, captures, secrets };
}

async function installHome(cast: Cast): Promise<void> {
  await install(cast.nas, '--advertise', `auto,${HOME_ROUTER}`);
  await joinHome(cast, cast.pi);
}

async function joinHome({ nas, secrets }: Cast, box: Box): Promise<void> {
  const invite = await nas.invite('invite');
  secrets.set(`invite of ${box.name}`, invite);
  await install(box, '--join', invite);
}

async function furnish({ world, nas }: Cast): Promise<void> {
  const [source, project] = [join(world.dir, 'app'), join(world.dir, 'project')];
  for (const name of ['app', 'project']) cpSync(join(HERE, name), join(world.dir, name), { recursive: true });
  cpSync('/bin/busybox', join(source, 'busybox'));
  for (const name of ['shop', 'stock']) {
    await nas.api('POST', '/apps', { name });
    await nas.kith('builds:create', '--source', source, '-a', name);
  }
  await nas.kith('addons:create', 'kith-postgresql', '--wait', ...SHOP);
  await nas.kith('routing:set', `basic-auth:ada=${LOGIN}`, 'exempt=/open', ...SHOP);
  for (const hostname of PRIVATE_DOMAINS) await nas.api('POST', '/apps/stock/domains', { hostname });
  await nas.kith('pipelines:create', 'shop', '--stage', 'staging', ...SHOP);
  await nas.kith('review-apps:enable', '-p', 'shop');
  await nas.kith('review-apps:create', source, '-p', 'shop', '--branch', 'redesign', '--pr', '7');
  await writeProgramImage(join(project, 'image'), ['perl']);
  await nas.kith('compose:up', '-f', join(project, 'compose.yaml'), '--allow', 'ports');
}

async function publish(cast: Cast): Promise<void> {
  const { nas, pi, server } = cast;
  await joinHome(cast, server);
  await allAlive([nas, pi, server]);
  await nas.kith('domains:add', DOMAIN, ...SHOP);
  await nas.kith('routing:set', `path:${DOMAIN}/api=stock`, ...SHOP);
  await nas.kith('ports:publish', 'web', `${PORT}:4400`, '-a', 'files-store');
  // A private app's container then runs next to the neighbour.
  await nas.kith('ps:scale', 'web=3', ...STOCK);
  await waitForDyno(cast);
}

async function waitForDyno({ nas, server }: Cast): Promise<void> {
  await soon('a dyno on the server', async () => {
    const dynos = await nas.api<readonly DynoResource[]>('GET', '/apps/stock/dynos');
    assert.ok(dynos.some(({ peer, state }) => peer.name === server.name && state === 'up'));
  });
}

async function work({ world, nas, laptop, secrets }: Cast): Promise<void> {
  const [home, source] = [join(world.dir, 'laptop'), join(world.dir, 'app')];
  mkdirSync(home);
  for (const name of ['kith', 'git-remote-kith']) symlinkSync(builtLauncher(), join(home, name));
  const type = async (line: string, variables: Readonly<Record<string, string>> = {}): Promise<string> => {
    const [command, ...front] = inNetwork(laptop, 'sh');
    const env = { PATH: `${home}:${process.env['PATH']}`, HOME: home, ...variables };
    const options = { cwd: source, env, isBare: true, withinMs: WITHIN_MS };
    return must(await run(command, [...front, '-ec', line], options)).stdout.trim();
  };
  await nas.api('POST', '/kith/first-admin', { user: 'ada', password: PASSWORD });

  // A browser sends the password to the page where the redirects end.
  const curl = `curl -fsSk --connect-to ::${nas.address}:`;
  const page = await type(
    `${curl} -L -H 'Accept: text/html,application/xhtml+xml' -o /dev/null -w '%{url_effective}' kith.local`,
  );
  const form = `--json '${JSON.stringify({ user: 'ada', password: PASSWORD })}'`;
  const session = await type(`${curl} ${form} ${new URL(page).origin}/kith/sessions/password`);
  secrets.set('session', (JSON.parse(session) as { token: string }).token);
  await type(`${curl} -u ada:${LOGIN} https://shop.local/`);

  const [token, api] = [await nas.kith('tokens:create', 'ada', '--short'), `${nas.address}:5001`];
  secrets.set('token', token);
  const ca = join(home, 'ca.pem');
  writeFileSync(ca, await runIn(nas.network, 'curl', '-fsS', '--noproxy', '*', 'localhost:5001/kith/ca.pem'));
  await type(`kith config:set KEY=${KEY} -a shop`, {
    KITH_HOST: api,
    KITH_TOKEN: token,
    NODE_EXTRA_CA_CERTS: ca,
  });
  await type(`echo ${token} | kith login ${api}`);
  await type(
    'git init -qb main; git add .; git -c user.name=Ada -c user.email=ada@example.com commit -qm Open',
  );
  await type('kith git:remote -a shop; git push kith main');
  secrets.set("database's password", new URL(await type('kith config:get DATABASE_URL')).password);
  assert.match(
    await type(`kith pg:psql -c "CREATE TABLE names AS SELECT '${ROW}'; TABLE names"`),
    RegExp(ROW),
  );
}

async function visitAtHome(cast: Cast): Promise<void> {
  const pages = ['stock.localhost/', ...PRIVATE_DOMAINS.map((name) => `${name}/`)];
  const wanted = [
    ...pages.flatMap((page) => [`80 http://${page} 200`, `443 https://${page} 200`]),
    `443 https://${PREVIEW}.localhost/ 401`,
    '5001 https://kith.local/ 200',
    '4401 tcp',
    '4401 udp',
    '4402 tcp',
    '4402 udp',
    `${PORT} tcp`,
  ].map((line) => `${cast.nas.address} ${line}`);
  const reached = await visit(cast, cast.laptop, [cast.nas.address]);
  mustBeNone(wanted.filter((line) => !reached.includes(line)).map((line) => `The laptop misses ${line}`));
}

async function visitAsStrangers(cast: Cast, skippedPort?: number): Promise<string> {
  const [own, docker] = [Object.values(SERVER), await dockerAddresses(cast.server)];
  const strangers = {
    'The neighbour': { namespace: cast.neighbour, server: own, others: docker },
    'The internet': {
      namespace: cast.world.internet.namespace,
      server: [SERVER.public, SERVER.ipv6],
      others: [],
    },
  };
  const siteAt = (...ports: readonly number[]): readonly string[] =>
    ports.flatMap((port) => SITE.map((line) => `${port} ${line}`));
  const atHome = [...siteAt(80, 443), ...MESH];
  const atServer = [...siteAt(80, 443, 8_001), ...MESH, `${PORT} tcp`];
  const [problems, listed]: [string[], string[]] = [[], []];
  for (const [who, { namespace, server, others }] of Object.entries(strangers)) {
    const reached = await visit(cast, namespace, [HOME_ROUTER, ...server, ...others], skippedPort);
    const wanted = [
      ...atHome.map((line) => `${HOME_ROUTER} ${line}`),
      ...server.flatMap((address) => atServer.map((line) => `${address} ${line}`)),
    ];
    // The containers' gateway is another address of the server, so it may serve the same.
    const allowed = [...wanted, ...others.flatMap((address) => atServer.map((line) => `${address} ${line}`))];
    const extra = reached.filter((line) => !allowed.includes(line));
    const missing = wanted.filter((line) => !reached.includes(line));
    problems.push(...describe(`${who} also reaches`, extra), ...describe(`${who} misses`, missing));
    listed.push(...describe(`${who} reaches`, reached));
  }
  mustBeNone(problems);
  return listed.join('\n');
}

/** Such a server's API stays public, because an admin may come in that way. */
async function forgetSettings(cast: Cast): Promise<void> {
  const { nas, pi, server } = cast;
  const { home: _home, 'public-api': _api, ...others } = savedSettings(server.dir);
  await server.endAgent('SIGTERM');
  writeFileSync(settingsFile(server.dir), JSON.stringify(others));
  await server.boot();
  await allAlive([nas, pi, server]);
  await waitForDyno(cast);
  await visitAsStrangers(cast, 5_001);
}

async function searchCaptures({ server, laptop, captures, secrets }: Cast): Promise<string> {
  await runIn(laptop, 'curl', '-sS', '--noproxy', '*', '-u', `ada:${MARKER}`, `${server.address}/`);
  const problems: string[] = [];
  for (const [link, end] of Object.entries(captures)) {
    const hasSeen = await end();
    if (!hasSeen(MARKER)) problems.push(`The capture (${link}) lacks the harmless marker`);
    for (const [name, text] of secrets)
      if (hasSeen(text)) problems.push(`The capture (${link}) has the ${name}`);
  }
  mustBeNone(problems);
  return `Searched for: ${[...secrets.keys()].join(', ')}`;
}

/** Tries every number in a host's lists of sockets and firewall rules as a port. @returns the lines of `visit.ts` */
async function visit(
  { nas, pi, server }: Cast,
  namespace: string,
  addresses: readonly string[],
  skippedPort?: number,
): Promise<readonly string[]> {
  const list = 'ss -Hlntu; nft --stateless list ruleset; iptables-save; ip6tables-save';
  const lists = await Promise.all([nas, pi, server].map(({ network }) => runIn(network, 'sh', '-ec', list)));
  const numbers = new Set(
    lists
      .join('\n')
      .match(/\b[1-9]\d*\b/g)
      ?.map(Number),
  );
  // The project's ports count even if they are closed, and so do its container's.
  const ports = [...numbers.union(new Set([4_400, 4_401, 4_402, 4_403, 5_300]))].filter(
    (port) => port < 65_536 && port !== skippedPort,
  );
  const tour: Tour = { addresses, ports, pages: PAGES };
  const [command, ...front] = inNetwork(namespace, process.execPath);
  const options = { input: JSON.stringify(tour), withinMs: WITHIN_MS };
  return must(await run(command, [...front, join(HERE, 'visit.ts')], options))
    .stdout.split('\n')
    .filter(Boolean);
}

/** The addresses of a host's containers and of their gateways. */
async function dockerAddresses({ engine }: Box): Promise<readonly string[]> {
  const ids = (await engine?.docker('ps', '-q'))?.split('\n') ?? [];
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{.Gateway}} {{end}}';
  return [...new Set((await engine?.docker('inspect', '-f', format, ...ids))?.match(/\S+/g))];
}

/** Shortens the lines of `visit.ts` to one for each set of addresses and ports. */
function describe(title: string, lines: readonly string[]): readonly string[] {
  const list = (words: readonly (string | undefined)[]): string =>
    [...new Set(words.map(String))].toSorted().join(', ');
  const things = Map.groupBy(
    lines.map((line) => line.split(' ')),
    ([, port, ...what]) => (what.length === 1 ? `${port}/${what[0]}` : what.join(' ')),
  );
  const places = Map.groupBy(things, ([what, found]) => {
    const addresses = list(found.map(([address]) => address));
    return what.includes(':') ? `${addresses} (port ${list(found.map(([, port]) => port))})` : addresses;
  });
  return [...places].map(([place, all]) => `${title}, at ${place}: ${list(all.map(([what]) => what))}`);
}

function mustBeNone(problems: readonly string[]): void {
  if (problems.length > 0) throw new Error(problems.join('\n'));
}
