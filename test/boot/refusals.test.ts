import { pino } from 'pino';
import { expect, test } from 'vitest';
import { endStaleSessions } from '../../agent/boot/end-stale-sessions.ts';
import { admit } from '../../agent/boot/joining/admit.ts';
import { watchRemoval } from '../../agent/boot/joining/watch-removal.ts';
import { dataKeysService, openKeyExchange } from '../../agent/hosts/keys/key-exchange.ts';
import { askPeer } from '../../agent/lib/peer-service/ask.ts';
import type { OpId } from '../../src/ids.ts';
import type { JoinRequest } from '../../src/interfaces/mesh.ts';
import type { Command } from '../../src/ledger/command.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { hashSecret } from '../../src/peer/invite-token.ts';
import { eventually } from '../helpers/eventually.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { accessCommand, EVE } from '../ledger/access-history.ts';
import { CLUSTER, cluster, sync, testSigner, type TestPeer } from '../ledger/builders.ts';
import { theftOf } from '../ledger/theft-commands.ts';
import { testChores } from '../helpers/chores.ts';

const NEWCOMER = testSigner(8).peer;
const [OLD_KEY, NEW_KEY] = ['a'.repeat(16), 'b'.repeat(16)];
const keys = { export: () => ({ [OLD_KEY]: `${'A'.repeat(43)}=`, [NEW_KEY]: `${'A'.repeat(43)}=` }) };

function setUp() {
  const [host, other] = cluster(2) as [TestPeer, TestPeer];
  const view = () => host.view;
  const localPeer = {
    self: host.id,
    view,
    peers: () => [],
    command: async (command: Command) => host.run(command),
  };
  const parts = { localPeer, view, loop: { state: host }, store: { all: () => [] }, keys };
  const invite = (id: string, expiresAt = Date.now() + 3_600_000) =>
    host.run({ type: 'invite.create', invite: id, secretHash: hashSecret('secret'), expiresAt });
  const join = (change: Partial<JoinRequest> = {}) =>
    admit(
      { peer: NEWCOMER, invite: 'open', secret: 'secret', name: 'shed', format: FORMAT, ...change },
      parts as never,
    );
  return { host, other, parts, invite, join };
}

test('a host joins only with the secret of a known, unexpired and unused invite', async () => {
  const { other, invite, join } = setUp();
  invite('open');
  invite('old', 1);
  await expect(join({ invite: 'none' })).rejects.toThrow('unknown');
  await expect(join({ secret: 'wrong' })).rejects.toThrow('not valid');
  await expect(join({ invite: 'old' })).rejects.toThrow('expired');
  expect((await join()).keys).toEqual(keys.export());
  for (const peer of [testSigner(9).peer, other.id])
    await expect(join({ peer })).rejects.toThrow('has been used');
});

test('a revoked invite admits nobody', async () => {
  const { host, invite, join } = setUp();
  invite('open');
  host.run({ type: 'issued.end', host: host.id, keep: [] });
  await expect(join()).rejects.toThrow('revoked');
});

test('a removed host cannot return with its invite, nor a stolen one with a new invite', async () => {
  const { host, invite, join } = setUp();
  invite('open');
  await join();
  host.run({ type: 'member.remove', peer: NEWCOMER });
  await expect(join()).rejects.toThrow('has been used');
  host.run({ type: 'theft.report', peer: NEWCOMER });
  invite('new');
  await expect(join({ invite: 'new' })).rejects.toThrow('stolen');
});

test('data keys go only to members, and a key from after a theft only to those that know of it', async () => {
  const { host, other, parts } = setUp();
  host.run({ type: 'member.admit', peer: NEWCOMER, invite: null, name: 'shed' });
  for (const command of theftOf(NEWCOMER, NEW_KEY)) host.run(command);
  const network = new MemoryNetwork();
  openKeyExchange({
    ...parts,
    chores: testChores({ closing: AbortSignal.abort() }),
    mesh: network.add(host.id),
  } as never);
  const ask = async (peer: string, stolen: string[]) =>
    Object.keys(await askPeer(network.add(peer), host.id, dataKeysService, { stolen }, { withinMs: 60_000 }));
  expect([await ask('stranger', []), await ask(NEWCOMER, [])]).toEqual([[], []]);
  expect([await ask(other.id, []), await ask(other.id, [NEWCOMER])]).toEqual([[OLD_KEY], [OLD_KEY, NEW_KEY]]);
});

function believesRemoval(host: TestPeer, other: TestPeer, change: object = {}): boolean {
  return watchRemoval(
    {
      self: other.id,
      onStanding: (handler) =>
        handler.take(
          host.id,
          host.ops.map(({ bytes }) => bytes),
        ),
    },
    { cluster: CLUSTER, members: [{ peer: host.id, addrs: [] }], inviter: host.id, heights: {}, ...change },
  ).aborted;
}

test('a joining host believes only a new removal from its cluster, shown by a member', () => {
  const { host, other } = setUp();
  host.run({ type: 'member.remove', peer: other.id });
  expect(
    [
      {},
      { members: [{ peer: NEWCOMER }] },
      { cluster: 'other' },
      { heights: { [`${host.id}/${host.epoch}`]: 99 } },
    ].filter((change) => believesRemoval(host, other, change)),
  ).toEqual([{}]);
});

test('a joining host ignores a removal with a wrong signature', () => {
  const { host, other } = setUp();
  Object.assign(host, { signer: { ...testSigner(9), peer: host.id } }).run({
    type: 'member.remove',
    peer: other.id,
  });
  expect(believesRemoval(host, other)).toBe(false);
});

/** Heals the split, after which the agent must end the token `late`. */
async function expectEnded(host: TestPeer, other: TestPeer, parts: object): Promise<void> {
  sync(host, other);
  expect(host.view.tokens.get('late')?.revoked).toBe(false);
  endStaleSessions({ ...parts, chores: testChores(), log: pino({ level: 'silent' }) } as never);
  await eventually(() => host.view.tokens.get('late')?.revoked === true);
}

test('ends a session that began with a replaced password during a split', async () => {
  const { host, other, parts } = setUp();
  host.run({ type: 'user.set', user: EVE, role: 'member' });
  host.run(accessCommand('password', 1, 1));
  sync(host, other);
  host.run(accessCommand('password', 1, 1));
  const proven = other.view.credentials[0]?.op as OpId;
  other.run({
    type: 'session.start',
    proven,
    token: 'late',
    hash: 'h',
    description: '',
    expiresAt: Date.now() + 3_600_000,
  });
  await expectEnded(host, other, parts);
});

test('ends a token that a revoked one issued during a split', async () => {
  const { host, other, parts } = setUp();
  const token = (id: string) =>
    ({
      type: 'token.create',
      token: id,
      hash: id,
      user: EVE,
      description: '',
      scopes: ['global'],
      expiresAt: null,
      role: 'member',
    }) as const;
  const pass = host.run(token('first')).find(({ op }) => op.kind === 'token.create')?.id ?? null;
  sync(host, other);
  host.run({ type: 'token.revoke', token: 'first' });
  other.run({ ...token('late'), by: { user: EVE, pass } });
  await expectEnded(host, other, parts);
});
