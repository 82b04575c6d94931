import { expect, test } from 'vitest';
import { DataKeys } from '../../../agent/hosts/keys/data-keys.ts';
import { logInputUrl, mayInputLogs } from '../../../agent/data/lib/log-input.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { LocalPeer, SealOwner } from '../../../src/interfaces/local-peer.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const ADDON = 'a0000000-0000-4000-8000-000000000001' as AddonId;

function basicOf(url: string): string {
  const { username, password } = new URL(url);
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
}

test('a log_input_url expires when the data key changes, as it does when a host is removed', async () => {
  await using dir = await tempDir('kith-log-input-');
  const keys = new DataKeys(dir.path);
  let current = keys.create();
  const localPeer = {
    seal: (owner: SealOwner, name: string, value: string) => keys.seal(current, owner, name, value),
  } as unknown as LocalPeer;
  const before = basicOf(logInputUrl(localPeer, ADDON, '127.0.0.1:5000'));
  expect(mayInputLogs(localPeer, ADDON, before)).toBe(true);
  current = keys.create();
  expect(mayInputLogs(localPeer, ADDON, before)).toBe(false);
  expect(mayInputLogs(localPeer, ADDON, basicOf(logInputUrl(localPeer, ADDON, '127.0.0.1:5000')))).toBe(true);
  for (const wrong of [undefined, 'Basic', 'Basic !!', `Basic ${Buffer.from('token:t.').toString('base64')}`])
    expect(mayInputLogs(localPeer, ADDON, wrong)).toBe(false);
});
