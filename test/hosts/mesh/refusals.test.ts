import type { Connection, Stream } from '@libp2p/interface';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import { sealEnvelope } from '../../../agent/hosts/mesh/envelope.ts';
import { Gate } from '../../../agent/hosts/mesh/gate.ts';
import { Gossip } from '../../../agent/hosts/mesh/gossip.ts';
import { identityFromSeed } from '../../../agent/hosts/mesh/identity.ts';
import { allLinked, collectFrames, introduce, startPeer } from './peers.ts';

const [member, stranger] = [
  await identityFromSeed(Buffer.alloc(32, 1)),
  await identityFromSeed(Buffer.alloc(32, 2)),
];

function openGate(): Gate {
  const gate = new Gate();
  gate.setMembers([member.self]);
  return gate;
}

function connect(gate: Gate, remotePeer: string, id = remotePeer): Connection {
  const connection = Object.assign(new EventTarget(), { id, remotePeer }) as unknown as Connection;
  gate.admitConnection(connection);
  return connection;
}

test('a stream needs a peer that is a member now, and was one when it connected', async () => {
  const gate = openGate();
  const connections = [member, stranger].map(({ self }) => connect(gate, self));
  const served: string[] = [];
  const handle =
    vi.fn<(protocol: string, handler: (stream: Stream, connection: Connection) => unknown) => void>();
  gate.guardComponents({ registrar: { handle } }).registrar.handle('any', (_, { id }) => served.push(id));
  for (const { self } of [member, stranger]) {
    gate.setMembers([self]);
    for (const connection of connections)
      await handle.mock.lastCall?.[1]({ abort: () => {} } as unknown as Stream, connection);
  }
  expect(served).toEqual([member.self]);
});

test('neither dials nor relays for a stranger, and limits their connections', () => {
  const gate = openGate();
  const gater = gate.connectionGater() as unknown as Record<string, (...peers: string[]) => boolean>;
  for (let n = 0; n < 16; n += 1) connect(gate, stranger.self, String(n));
  const denials = (peer: string) => [
    gater['denyDialPeer']?.(peer),
    gater['denyOutboundEncryptedConnection']?.(peer),
    gater['denyInboundEncryptedConnection']?.(peer),
    gater['denyOutboundRelayedConnection']?.(peer, member.self),
    gater['denyOutboundRelayedConnection']?.(member.self, peer),
    gater['denyInboundRelayedConnection']?.(member.self, peer),
  ];
  expect(new Set(denials(member.self))).toEqual(new Set([false]));
  expect(new Set([...denials(stranger.self), gater['denyInboundRelayReservation']?.(stranger.self)])).toEqual(
    new Set([true]),
  );
});

test('accepts only gossip that a member has signed for this topic', () => {
  const topicValidators = new Map<string, (from: null, message: object) => string>();
  const pubsub = Object.assign(new EventTarget(), { topicValidators, subscribe: () => {} });
  const log = pino({ level: 'silent' });
  new Gossip({ services: { pubsub } } as never, member, openGate(), new Tasks(log), log).subscribe(
    'ops',
    () => {},
  );
  const seal = (by = member, topic = 'ops') => sealEnvelope(by, topic, 1n, Buffer.of(1));
  const messages = [
    seal(),
    seal(stranger),
    seal({ ...stranger, self: member.self }),
    seal(member, 'facts'),
    Buffer.concat([seal(), Buffer.of(2)]),
  ];
  expect(messages.map((data) => topicValidators.get('ops')?.(null, { topic: 'ops', data }))).toEqual([
    'accept',
    'reject',
    'reject',
    'reject',
    'reject',
  ]);
});

test('ignores the messages of a removed member at once, and then disconnects it', async () => {
  await using host = await startPeer({ seed: Buffer.alloc(32, 1) });
  await using removed = await startPeer({ seed: Buffer.alloc(32, 2) });
  introduce([host, removed]);
  await allLinked([host, removed]);
  const frames = collectFrames(host);
  host.onFrame(() => introduce([host]));
  for (const text of ['before', 'after']) removed.send(host.self, Buffer.from(text));
  await expect.poll(() => host.connected()).toEqual([]);
  expect(frames.map(({ text }) => text)).toEqual(['before']);
});
