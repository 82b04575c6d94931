import { connect } from 'node:net';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { join } from 'node:path';
import { eventually } from '../helpers/eventually.ts';
import { deploy, formationMet, spreadOut, writeApp } from './apps.ts';
import { inviteOf, useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';
import type { DynoResource } from '../../src/api/dynos/dyno.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';

const cluster = useCluster(3);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');
const LONG = { timeout: 480_000 };

/** Checks without waiting that each of `peers` lists exactly `peers`, and has their facts. */
async function expectMembers(peers: typeof cluster.peers): Promise<void> {
  for (const peer of peers) {
    const listed = await peer.peers();
    expect(listed.map(({ id }) => id).toSorted()).toEqual(peers.map(({ id }) => id).toSorted());
    expect(listed.filter(({ version }) => version === null)).toEqual([]);
  }
}

test('every peer lists every other with state, address, load, dynos and version', async () => {
  for (const peer of cluster.peers) {
    const listed = await peer.json<Awaited<ReturnType<Peer['peers']>>>(['peers']);
    expect(listed.map(({ name }) => name)).toEqual(['ash', 'birch', 'cedar']);
    expect(listed.filter(({ self }) => self).map(({ id }) => id)).toEqual([peer.id]);
    for (const { state, version, addresses, memory_mib: memory } of listed) {
      // A busy host can miss a probe at any time.
      expect(state).toMatch(/^(alive|unreachable)$/);
      expect(version).toMatch(/^\d+\.\d+\.\d+/);
      expect(addresses.api).toMatch(/^127\.0\.0\.1:\d+$/);
      expect(memory).toBeGreaterThan(0);
    }
  }
  await cluster.allAlive();
  const table = await birch.kith(['peers']);
  expect(table).toMatch(/PEER +STATE +RUNTIME +DYNOS +LOAD +MEMORY +DISK +API +VERSION/);
  expect(table).toMatch(/^birch \* +alive/m);
});

test('an invite admits one running agent and cannot be reused', LONG, async () => {
  const dogwood = cluster.stranger('dogwood');
  const elm = cluster.stranger('elm');
  await Promise.all([dogwood.start(), elm.start()]);
  expect((await dogwood.peers()).map(({ name }) => name)).toEqual(['dogwood']);
  const token = await inviteOf(cedar);
  await dogwood.json(['join', '-'], { input: token });
  await expectMembers([...cluster.peers, dogwood]);

  const again = await elm.tryKith(['join', token]);
  expect(again.status).not.toBe(0);
  expect(again.stderr).toContain('this invite has been used');
  expect((await elm.peers()).map(({ name }) => name)).toEqual(['elm']);

  await birch.json(['peers:remove', 'dogwood', '--confirm', 'dogwood']);
  await expectMembers(cluster.peers);
  elm.kill();
  dogwood.kill();
});

test('rejects expired, damaged and foreign invites with a clear message', LONG, async () => {
  const fir = cluster.stranger('fir');
  await fir.start();
  const refusal = async (token: string): Promise<string> => {
    const { status, stderr } = await fir.tryKith(['join', token]);
    expect(status).not.toBe(0);
    return stderr;
  };
  const short = await ash.json<{ token: string; expires_at: string }>(['invite', '--ttl', '1s']);
  await eventually(() => Date.now() > Date.parse(short.expires_at));
  expect(await refusal(short.token)).toContain('this invite expired');
  const good = await inviteOf(ash);
  expect(await refusal(good.slice(0, -20))).toContain('the invite token is damaged');
  expect(await refusal('hello')).toContain('"hello" is not an invite token');
  expect(await refusal(await inviteOf(fir))).not.toBe('');
  // Failed attempts do not prevent a valid join.
  await fir.kith(['join', good]);
  await expectMembers([...cluster.peers, fir]);
  await ash.kith(['peers:remove', 'fir', '--confirm', 'fir']);
  await expectMembers(cluster.peers);
  fir.kill();
});

test('a peer that already has apps refuses to join another cluster', LONG, async () => {
  const hazel = cluster.stranger('hazel');
  await hazel.start();
  await hazel.kith(['apps:create', 'precious', '--no-remote']);
  const { status, stderr } = await hazel.tryKith(['join', await inviteOf(ash)]);
  expect(status).not.toBe(0);
  expect(stderr).toContain('this host already has apps or other hosts');
  expect(await hazel.kith(['apps'])).toContain('precious');
  // This one has peers, but no apps.
  expect((await ash.tryKith(['join', await inviteOf(hazel)])).stderr).toContain(
    'already has apps or other hosts',
  );
  hazel.kill();
});

test('drops a connection that sends garbage to the mesh port, and keeps working', LONG, async () => {
  const port = Number(/\/tcp\/(\d+)/.exec(ash.agent.ready.mesh[0] ?? '')?.[1]);
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.on('error', () => {}); // The connection may be reset instead of closed.
  socket.write('GET / HTTP/1.1\r\n\r\n');
  await text(socket).catch(() => '');
  expect(socket.destroyed).toBe(true);
  await expectMembers(cluster.peers);
});

test(
  'a removed peer runs no dynos, cannot replicate writes and cannot reconnect',
  { ...LONG, tags: ['python'] },
  async () => {
    await deploy(ash, 'shared', writeApp(join(cluster.dir, 'shared')));
    await spreadOut(ash, 'shared', { web: 3 }, 3);
    await formationMet(birch, 'shared', 3, (dynos) => dynos.some(({ peer }) => peer.id === cedar.id));
    await ash.kith(['peers:remove', 'cedar', '--confirm', 'cedar']);
    expect((await ash.peers()).map(({ name }) => name)).toEqual(['ash', 'birch']);
    await formationMet(birch, 'shared', 3, (dynos) => dynos.every(({ peer }) => peer.id !== cedar.id));
    await expectMembers([ash, birch]);
    await eventually(
      async () =>
        (await cedar.json<readonly DynoResource[]>(['ps', '-a', 'shared'])).every(
          ({ peer }) => peer.id !== cedar.id,
        ),
      {
        withinMs: WAIT_MS,
      },
    );

    const foreign = await cedar.tryKith(['apps:create', 'foreign', '--no-remote']);
    expect(foreign.stderr).toContain('removed');
    expect(foreign.status).not.toBe(0);
    const refused = await cedar.tryKith(['apps', '--host', cedar.api], { env: { KITH_TOKEN: 'ended' } });
    expect(refused.stderr).toContain('That host was removed');
    expect((await cedar.tryKith(['config:set', 'A=foreign', '-a', 'shared'])).status).not.toBe(0);
    cedar.kill();
    await cedar.start();
    expect((await cedar.tryKith(['apps:create', 'foreign', '--no-remote'])).status).not.toBe(0);
    await ash.kith(['config:set', 'A=ours', '-a', 'shared']);
    expect((await birch.kith(['config:get', 'A', '-a', 'shared'])).trim()).toBe('ours');
    for (const peer of [ash, birch]) expect(await peer.kith(['apps'])).not.toContain('foreign');
  },
);

test(
  'a peer removed while offline learns of its removal on return, and its writes do not replicate',
  { ...LONG, tags: ['python'] },
  async () => {
    const holly = cluster.stranger('holly');
    await holly.start({ args: ['--join', await inviteOf(ash)] });
    holly.kill();
    await ash.kith(['peers:remove', 'holly', '--confirm', 'holly']);
    await ash.kith(['config:set', 'SECRET=later', '-a', 'shared']);
    await holly.start();
    // Until it learns of its removal, the peer may accept writes like any partitioned peer.
    await holly.tryKith(['config:set', 'A=afterlife', '-a', 'shared']);
    await eventually(
      async () => {
        const { status, stderr } = await holly.tryKith(['apps:create', 'afterlife', '--no-remote']);
        expect(stderr).toContain('This host was removed from its cluster');
        expect(status).not.toBe(0);
        return true;
      },
      { withinMs: WAIT_MS },
    );
    await ash.kith(['config:set', 'B=1', '-a', 'shared']);
    expect((await birch.kith(['config:get', 'B', '-a', 'shared'])).trim()).toBe('1');
    for (const peer of [ash, birch]) {
      expect(await peer.kith(['apps'])).not.toContain('afterlife');
      expect(await peer.kith(['config:get', 'A', '-a', 'shared'])).toBe('ours\n');
      expect((await peer.peers()).map(({ name }) => name)).toEqual(['ash', 'birch']);
    }
    expect((await holly.tryKith(['config:get', 'SECRET', '-a', 'shared'])).stdout).not.toContain('later');
    expect(
      (await holly.json<readonly PeerResource[]>(['peers'])).filter(({ state }) => state === 'alive'),
    ).toEqual([]);

    const acceptsClients = async (): Promise<boolean> => {
      const socket = connect(Number(new URL(holly.agent.ready.http).port), '127.0.0.1');
      const isOpen = await once(socket, 'connect').then(Boolean, () => false);
      socket.destroy();
      return isOpen;
    };
    await eventually(async () => !(await acceptsClients()), { withinMs: WAIT_MS });
    await holly.kith(['join', await inviteOf(ash)]);
    await eventually(acceptsClients, { withinMs: WAIT_MS });
    // The removal ended its token, so this needs a new one.
    await expectMembers([ash, birch, holly]);
  },
);

test('of two hosts that have removed each other, only the founder goes on', LONG, async () => {
  const [founder, guest] = [cluster.stranger('founder'), cluster.stranger('guest')];
  await founder.start();
  await guest.start({ args: ['--join', await inviteOf(founder)] });
  founder.kill();
  await guest.kith(['peers:remove', 'founder', '--confirm', 'founder']);
  guest.kill();
  await founder.start();
  await founder.kith(['peers:remove', 'guest', '--confirm', 'guest']);
  await guest.start();
  await eventually(async () => (await guest.tryKith(['doctor'])).stdout.includes('was removed'), {
    withinMs: WAIT_MS,
  });
  await founder.kith(['apps:create', 'goes-on', '--no-remote']);
});
