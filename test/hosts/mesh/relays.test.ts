import { randomBytes } from 'node:crypto';
import { connect, createServer } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { openMesh } from '../../../agent/hosts/mesh/mesh.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { allLinked, collectFrames, LINKED_MS, log, type Member } from './peers.ts';

const MIB = 1024 ** 2;

/** Starts a peer that advertises no address, so only peers that are given one can dial it. */
async function startHidden(): Promise<{ mesh: Mesh; member: Member }> {
  const addr = `/ip4/127.0.0.1/tcp/${await freePort()}`;
  const seed = randomBytes(32);
  const mesh = await openMesh({ seed, listen: [addr], announced: () => [], log, mdns: null });
  return { mesh, member: { peer: mesh.self, addrs: [addr] } };
}

test('links members through a relay, then directly once they can reach each other', async () => {
  const hidden = [await startHidden(), await startHidden(), await startHidden(), await startHidden()];
  await using _ = { [Symbol.asyncDispose]: async () => void (await Promise.all(hidden.map(close))) };
  const [left, right, first, second] = hidden as [Hidden, Hidden, Hidden, Hidden];
  const relays = [first.member, second.member];
  const unreachable = ({ member }: Hidden): Member => ({ peer: member.peer, addrs: [] });
  left.mesh.setMembers([left.member, unreachable(right), ...relays]);
  right.mesh.setMembers([unreachable(left), right.member, ...relays]);
  for (const { mesh } of [first, second]) mesh.setMembers([unreachable(left), unreachable(right), ...relays]);
  await allLinked([left.mesh, right.mesh]);
  // The first relayed link may already have been replaced.
  const relay = await eventually(() => {
    const found = left.mesh.relayed()[right.mesh.self];
    return found === right.mesh.relayed()[left.mesh.self] ? found : undefined;
  });
  expect(relays.map(({ peer }) => peer)).toContain(relay);

  // Send more than libp2p's default relay limit, and check that a half-close is forwarded.
  right.mesh.serve('echo', (channel) => channel.pipe(channel));
  const frames = collectFrames(right.mesh);
  expect(left.mesh.send(right.mesh.self, Buffer.from('through another'))).toBe(true);
  const payload = randomBytes(4 * MIB);
  const channel = await left.mesh.open(right.mesh.self, 'echo', AbortSignal.timeout(LINKED_MS));
  channel.end(payload);
  expect((await buffer(channel)).equals(payload)).toBe(true);
  await eventually(() => frames.length === 1);

  // When the relay stops, the other relay takes over.
  await close(hidden.find(({ mesh }) => mesh.self === relay) as Hidden);
  const other = relays.find(({ peer }) => peer !== relay)?.peer;
  await eventually(() => left.mesh.relayed()[right.mesh.self] === other, { withinMs: LINKED_MS });

  // When a direct path appears, new traffic uses it and open streams continue.
  const kept = await left.mesh.open(right.mesh.self, 'echo', AbortSignal.timeout(LINKED_MS));
  kept.write('before ');
  left.mesh.setMembers([left.member, right.member, ...relays]);
  await eventually(() => Object.keys({ ...left.mesh.relayed(), ...right.mesh.relayed() }).length === 0, {
    withinMs: LINKED_MS,
  });
  kept.end('and after');
  expect((await buffer(kept)).toString()).toBe('before and after');
  await eventually(() => {
    left.mesh.send(right.mesh.self, Buffer.from('directly'));
    return frames.some(({ text }) => text === 'directly');
  });
});

test('links through a relay if another peer has the same private address', async () => {
  const hidden = [await startHidden(), await startHidden(), await startHidden()];
  await using _ = { [Symbol.asyncDispose]: async () => void (await Promise.all(hidden.map(close))) };
  const [left, right, relay] = hidden as [Hidden, Hidden, Hidden];
  const members = hidden.map(({ member }) => ({ ...member, addrs: relay.member.addrs }));
  for (const { mesh } of hidden) mesh.setMembers(members);
  await eventually(() => left.mesh.relayed()[right.mesh.self] === relay.mesh.self, { withinMs: LINKED_MS });
});

test('links through a third address if two paths lose large packets', async () => {
  const [left, right] = [await startHidden(), await startHidden()];
  await using held = new AsyncDisposableStack();
  const addrs = [...right.member.addrs];
  const target = Number(addrs[0]?.split('/').at(-1));
  for (const port of [await freePort(), await freePort()]) {
    const path = createServer((near) => {
      const far = connect(target, '127.0.0.1');
      for (const socket of [near, far]) socket.on('error', () => {});
      near.on('data', (data) => data.length < 200 && far.write(data)).on('close', () => far.destroy());
      far.pipe(near);
    });
    held.use(path.listen(port, '127.0.0.1'));
    addrs.unshift(`/ip4/127.0.0.1/tcp/${port}`);
  }
  for (const { mesh } of [left, right]) {
    held.use(mesh).setMembers([
      { ...left.member, addrs: [] },
      { ...right.member, addrs },
    ]);
  }
  await eventually(() => left.mesh.send(right.mesh.self, Buffer.from('linked')), { withinMs: 90_000 });
}, 100_000);

type Hidden = Awaited<ReturnType<typeof startHidden>>;

async function close({ mesh }: Hidden): Promise<void> {
  await mesh[Symbol.asyncDispose]();
}
