// @module-tag docker
// @module-tag netlab
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { peerHash } from '../../agent/dynos/runtimes/docker/labels.ts';
import type { DynoId } from '../../src/ids.ts';
import type { Privilege } from '../../src/ledger/containers/privileges.ts';
import { serviceAddress } from '../../src/ledger/groups/groups-of.ts';
import { eventually } from '../helpers/eventually.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import { makeSlug } from '../dynos/runtimes/slug.ts';
import { EngineStage, openRuntimeOn } from './engine-stage.ts';
import type { Problem } from '../../src/monitoring/problems/problem-types.ts';

const [INTERNAL, APPS, API, BOUND] = [61_001, 8_001, 5_001, 8_443];
const ON_HOST = 8_123;
const SOON = { timeout: 60_000, interval: 200 };
const LAN = '192.0.2.10';
/** Listens on each port, and prints the client's address of each connection. */
const SERVERS = `
const ports = ${JSON.stringify([INTERNAL, APPS, API, BOUND])};
let left = ports.length;
for (const port of ports)
  require('net').createServer((socket) => { console.log(socket.remoteAddress); socket.destroy(); })
    .listen(port, '0.0.0.0', () => --left || console.log('ready'));
`;

let stage: EngineStage;
let dyno: DynoId;
const clients: string[] = [];

beforeAll(async () => {
  // An agent that is not root changes rules through the Engine, so all of this stays in that Engine's namespace.
  vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(1000);
  stage = await EngineStage.open();
  const { runtime, engine, dir } = stage;
  await onHost(`ip address add ${LAN}/32 dev lo`);
  const lines = createInterface({ input: engine.beside(process.execPath, ['-e', SERVERS]).stdout! });
  await once(lines, 'line');
  lines.on('line', (line) => clients.push(line));
  await runtime.allowPorts(
    [INTERNAL],
    [
      { host: '::', protocol: 'tcp', port: APPS },
      { host: LAN, protocol: 'tcp', port: BOUND },
      { host: '::', protocol: 'udp', port: API, lastPort: API + 9 },
    ],
  );
  const spec = dynoSpec(await makeSlug(dir, { file: 'x' }), 'sleep 1000');
  dyno = spec.dyno;
  await runtime.groups?.link([]);
  await runtime.start(spec);
});
afterAll(async () => {
  await stage[Symbol.asyncDispose]();
  vi.restoreAllMocks();
});

async function onHost(command: string): Promise<void> {
  expect(await once(stage.engine.beside('sh', ['-c', command]), 'exit')).toEqual([0, null]);
}

async function inDyno(command: string): Promise<string> {
  return await text((await stage.runtime.exec(dyno, { command, env: {}, tty: null })).stdio);
}

/** The places, as HOST/PORT, that the dyno can connect to. */
async function reached(...places: string[]): Promise<string[]> {
  const tries = places.map((place) => `timeout 2 bash -c ': </dev/tcp/${place} && echo ${place}' &`);
  const lines = (await inDyno(`${tries.join(' ')} wait`)).split('\n');
  return places.filter((place) => lines.includes(place));
}

async function startImage(script: string, privilege: Privilege): Promise<DynoId> {
  const container = { isPulled: true, mayBeRoot: false, files: [], privileges: [privilege] };
  const spec = dynoSpec(await stage.image(), JSON.stringify(['sh', '-c', script]), { container });
  await stage.runtime.start(spec);
  return spec.dyno;
}

function savedRules(): Promise<string> {
  return text(stage.engine.beside('iptables', ['-w', '10', '-S']).stdout!);
}

/** Under load, a check may outlast the call that asked for it. */
function problems(...ids: string[]): Promise<readonly Problem[]> {
  return eventually(
    async () => {
      const found = (await stage.runtime.examine?.('attic')) ?? [];
      expect(found.map(({ id }) => id)).toEqual(ids);
      return found;
    },
    { withinMs: 60_000 },
  );
}

test("a dyno reaches the router's ports with its own address, and no other port", async () => {
  const gateway = stage.runtime.internalHost;
  await stage.runtime.nameApps?.(['blog.local'], gateway);
  const open = [`${LAN}/${APPS}`, `blog.local/${APPS}`, `${LAN}/${BOUND}`, `${gateway}/${INTERNAL}`];
  const closed = [`${LAN}/${API}`, `${gateway}/${API}`, `${gateway}/${BOUND}`, `${LAN}/${INTERNAL}`];
  expect(await reached(...open, ...closed)).toEqual(open);
  expect(new Set(clients)).toEqual(new Set([stage.runtime.groups?.dynos()[0]?.host]));
  await problems();
});

test("a dyno reaches the API, and a dyno in the host's network while that runs", async () => {
  stage.runtime.allowApi?.({ host: '::', port: API });
  const server = await startImage(`httpd -f -p ${ON_HOST}`, { kind: 'host_network' });
  await expect.poll(savedRules, SOON).toContain(`--dport ${ON_HOST} `);
  const open = [`${LAN}/${ON_HOST}`, `${LAN}/${API}`];
  await expect.poll(() => reached(...open, `${LAN}/${INTERNAL}`), SOON).toEqual(open);
  await stage.runtime.remove(server);
  await expect.poll(savedRules, SOON).not.toContain(`--dport ${ON_HOST} `);
});

test("the host's own rules still guard those ports", async () => {
  await onHost(`iptables -A INPUT -p tcp --dport ${API} -j REJECT`);
  expect(await reached(`${LAN}/${API}`)).toEqual([]);
  await onHost(`iptables -D INPUT -p tcp --dport ${API} -j REJECT`);
  stage.runtime.allowApi?.({ host: '127.0.0.1', port: API });
  await expect.poll(savedRules, SOON).not.toContain('KITH-OWN');
});

test("host_ports opens the host's programs to one dyno, until it ends", async () => {
  const trusted = await startImage(`nc host.docker.internal ${BOUND} && echo reached; sleep 1000`, {
    kind: 'host_ports',
  });
  await stage.events.line(trusted, 'reached');
  expect(await reached(`${stage.runtime.internalHost}/${BOUND}`)).toEqual([]);
  await stage.runtime.remove(trusted);
  await expect.poll(savedRules, SOON).not.toContain('KITH-OWN');
});

test("a dyno with host_ports still reaches the router past the host's own rules", async () => {
  const rule = `INPUT -p tcp --dport ${APPS} -j REJECT`;
  await onHost(`iptables -A ${rule}`);
  const trusted = await startImage(`nc host.docker.internal ${APPS} && echo reached; sleep 1000`, {
    kind: 'host_ports',
  });
  await stage.events.line(trusted, 'reached');
  await onHost(`iptables -D ${rule}`);
  await stage.runtime.remove(trusted);
  await expect.poll(savedRules, SOON).not.toContain('KITH-OWN');
});

test("deletes another agent's rules for a dyno's address once its container is gone", async () => {
  const other = await openRuntimeOn(stage.engine, join(stage.dir, 'other'));
  const container = {
    isPulled: true,
    mayBeRoot: false,
    files: [],
    privileges: [{ kind: 'host_ports' } as const],
  };
  await other.list(() => 0);
  await other.start(dynoSpec(await stage.image(), JSON.stringify(['sleep', '1000']), { container }));
  const dynos = other.groups?.dynos().map((each) => ({ ...each, names: [] })) ?? [];
  await other.groups?.link([
    { dynos, forwards: [{ address: serviceAddress('db'), port: 80, listener: API }] },
  ]);
  await other[Symbol.asyncDispose]();
  const peer = peerHash(realpathSync(join(stage.dir, 'other')));
  const left = async (): Promise<string[]> =>
    (await text(stage.engine.beside('iptables-save', []).stdout!))
      .split('\n')
      .filter((rule) => rule.includes(peer) && rule.includes(' -s '));
  // The same check deletes this rule, so it has seen the other two by then.
  await onHost(`iptables -t nat -A KITH-SVC-${peer} -s ${LAN} -j RETURN`);
  const afterCheck = (): Promise<string[]> => problems().then(left);
  await expect.poll(afterCheck, SOON).not.toContainEqual(expect.stringContaining(LAN));
  expect(await left()).toHaveLength(2);

  const ids = await stage.engine.docker(
    'ps',
    '-q',
    `--filter=label=kith.peer=${peer}`,
    '--filter=label=kith.role=berth',
  );
  await stage.engine.docker('rm', '--force', ...ids.trim().split('\n'));
  await expect.poll(afterCheck, SOON).toEqual([]);
  await onHost(`iptables -X KITH-OWN-${peer}`);
});

test('names the nftables rule that lets dynos through an input policy of drop', async () => {
  await onHost(
    `nft 'add table inet home; add chain inet home in { type filter hook input priority 0; policy drop; }'`,
  );
  const [blocked] = await problems('firewall_blocks_dynos');
  expect(blocked?.message).toBe(
    `Dynos on "attic" cannot reach databases and other internal ports (${INTERNAL}) or the router (${APPS}, ${BOUND})`,
  );
  await onHost(/sudo (nft .*? accept)/.exec(blocked?.hint ?? '')?.[1] ?? 'false');
  await problems();
});

test("restores isolation after `flush ruleset`, and reports that Docker's rules are gone", async () => {
  stage.runtime.allowApi?.({ host: LAN, port: API });
  await expect.poll(savedRules, SOON).toContain('KITH-OWN');
  const places = [
    `${LAN}/${APPS}`,
    `${stage.runtime.internalHost}/${INTERNAL}`,
    `${LAN}/${API}`,
    `${LAN}/${INTERNAL}`,
  ];
  // The second command is for hosts whose iptables does not use nftables.
  await onHost('nft flush ruleset && iptables -F && iptables -t nat -F');
  expect(await reached(...places)).toEqual(places);
  await problems('docker_rules_missing');
  expect(await reached(...places)).toEqual(places.slice(0, 3));
});
