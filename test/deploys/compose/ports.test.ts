import { expect, test } from 'vitest';
import type { PlanOptions } from '../../../cli/lib/deploys/compose/plan/plan-project.ts';
import { plan } from './plan.ts';

const HOST = '127.0.0.0/8,::1';

/** The main port, the rules other than timeouts, and the published ports. */
async function summary(ports: string, options: PlanOptions = {}, rest = 'image: box'): Promise<string> {
  const file = `services: { box: { ${rest}, ports: [${ports}] } }`;
  const { services } = await plan(file, {}, { allows: () => true, ...options });
  const { settings, rules, published } = services[0]!;
  return [
    settings.port ?? 'none',
    ...Object.entries(rules).flatMap((rule) => (/timeout|idle/.test(rule[0]) ? [] : rule.join('='))),
    ...published.map(
      ({ first, inside, count, protocol, allow }) =>
        `${first}:${inside}${count > 1 ? `*${count}` : ''}/${protocol}${allow ? `@${allow}` : ''}`,
    ),
  ].join(' ');
}

test.each([
  ['3000:3000, 222:22', '3000 222:22/tcp'],
  [
    '53:53, 53:53/udp, "[::]:53:53/udp", 80:80, 443:443, 443:443/udp',
    '80 https-port=443 53:53/tcp 53:53/udp',
  ],
  ['80:8080, 443:8443', '8080 https-port=8443'],
  ['8443:8443, 25565-25570:25565-25570', '8443 protocol=auto 25565:25565*6/tcp'],
  ['25575:25575, 4190:4190, 25:2626', 'none 25575:25575/tcp 4190:4190/tcp 25:2626/tcp'],
  ['4567:4567, 4567:4567/udp', 'none 4567:4567/tcp 4567:4567/udp'],
  ['{ target: 5001, app_protocol: https }', '5001 protocol=https'],
  ['{ target: 8080, app_protocol: tcp }', 'none 8080:8080/tcp'],
  ['7000-7001:9000-9001', '9000 port:9001=auto 7001:9001/tcp'],
  ['1883:1883, 9001:9001', 'none 1883:1883/tcp 9001:9001/tcp'],
  ['6112:6112', '6112 6112:6112/tcp'],
  ['80:6112', '6112'],
  ['6112', '6112'],
  ['32400:32400', '32400 32400:32400/tcp'],
  ['127.0.0.1:8000:80, 127.0.0.1:5432:5432', `80 allow=${HOST}`],
  ['127.0.0.1:8080:8080, 3000:3000', `3000 port:8080=auto allow:8080=${HOST}`],
  ['80:80, 127.0.0.1:443:443', `80 port:443=auto allow:443=${HOST}`],
  ['10.8.0.1:80:80, 10.8.0.1:22:22', `80 allow=10.8.0.0/24,${HOST} 22:22/tcp@10.8.0.0/24,${HOST},dynos`],
  ['100.101.1.2:80:80', `80 allow=100.64.0.0/10,fd7a:115c:a1e0::/48,${HOST}`],
  ['192.168.1.5:53:53/udp', `none 53:53/udp@192.168.1.0/24,${HOST},dynos`],
  ['192.168.1.5:53:53/udp, 53:53/udp', 'none 53:53/udp'],
  ['62000:22, 10000-20000:10000-20000/udp, 99:99/sctp', 'none'],
])('plans the ports %s as %s', async (ports, expected) => {
  expect(await summary(ports)).toBe(expected);
});

test("serves UniFi's pages, and publishes the port of its devices", async () => {
  expect(await summary('8443:8443, 8080:8080', {}, 'image: unifi')).toBe(
    '8443 protocol=auto port:8080=auto 8080:8080/tcp',
  );
});

test('publishes nothing without consent', async () => {
  expect(await summary('80:80, 81:81, 53:53/udp', { allows: () => false })).toBe('80 port:81=auto');
});

function deployedOn(webPort: number | null, plainPorts: readonly number[] = []): PlanOptions {
  const service = { volumePaths: [], volumeKeys: [], folderPaths: [], webPort, plainPorts };
  return { deployed: new Map([['box', service]]), allows: () => false };
}

test('a service keeps its web port while the file lists it', async () => {
  expect(await summary('3000:3000, 80:80', deployedOn(3000))).toBe('3000 port:80=auto');
  expect(await summary('80:80', deployedOn(3000))).toBe('80');
  expect(await summary('80:80', deployedOn(null))).toBe('80');
});

test('a port that has run without a URL gets none from a guess', async () => {
  expect(await summary('8443:8443, 25565-25570:25565-25570', deployedOn(25_566, [8443]))).toBe('25566');
  expect(await summary('127.0.0.1:80:80', deployedOn(null, [80]))).toBe('none');
});

test("lists a host's port that the URL replaces", async () => {
  const file = 'services: { a: { image: box, ports: ["8081:80"] }, b: { image: box, ports: ["80"] } }';
  const { notes } = await plan(file);
  expect(notes.map(({ text }) => text)).toEqual(["The app's URL takes the place of port 8081 on the hosts"]);
});

test.each(['host', 'ingress'])('accepts the mode %s without a note', async (mode) => {
  const { notes } = await plan(`services: { a: { image: box, ports: [{ target: 80, mode: ${mode} }] } }`);
  expect(notes).toEqual([]);
});
