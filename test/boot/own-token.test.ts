import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ensureToken } from '../../agent/boot/found.ts';
import { LedgerPeer } from '../api/ledger-peer.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test("replaces the agent's revoked, rotated, emptied, zeroed or shortened token at the next start", async () => {
  await using dir = await tempDir();
  const path = join(dir.path, 'token');
  const localPeer = new LedgerPeer();
  const start = async (): Promise<string> => {
    await ensureToken(localPeer, path, 'attic');
    return readFile(path, 'utf8');
  };
  const first = await start();
  expect(await start()).toBe(first);
  const [token] = localPeer.view().tokens.keys();
  localPeer.write({ type: 'token.revoke', token: token ?? '' }, { user: 'ann@example.com', request: null });
  expect(await start()).not.toBe(first);
  expect([...localPeer.view().tokens.values()].map(({ revoked }) => revoked)).toEqual([true, false]);
  const second = await start();
  const rotated = [...localPeer.view().tokens.keys()][1] ?? '';
  localPeer.write(
    { type: 'token.update', token: rotated, hash: 'another' },
    { user: 'ann@example.com', request: null },
  );
  expect(await start()).not.toBe(second);
  for (const damaged of ['', '\0'.repeat(49)]) {
    await writeFile(path, damaged);
    expect(await start()).toMatch(/^kith-/);
  }
  await writeFile(path, 'kith-a');
  expect(await start()).toMatch(/^kith-.{43}\n$/);
});
