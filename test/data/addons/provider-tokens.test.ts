import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { ProviderTokens } from '../../../agent/data/addons/provider-tokens.ts';
import { DataKeys } from '../../../agent/hosts/keys/data-keys.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const ADDON = randomUUID() as AddonId;
const NOW = 1_000_000;

/** Tokens sealed with the current data key. `rotate` replaces the key, as removing a peer does. */
function tokensOf(keys: DataKeys): { readonly tokens: ProviderTokens; readonly rotate: () => void } {
  let current = keys.create();
  const localPeer = {
    seal: (...of: Parameters<LocalPeer['seal']>) => keys.seal(current, ...of),
    open: (...of: Parameters<LocalPeer['open']>) => keys.open(...of),
  } as LocalPeer;
  return { tokens: new ProviderTokens(localPeer), rotate: () => void (current = keys.create()) };
}

test('a token is valid for its add-on and kind until it expires', async () => {
  await using dir = await tempDir();
  const { tokens } = tokensOf(new DataKeys(dir.path));
  const { text, until } = tokens.make('access', ADDON, NOW);
  expect(tokens.read('access', text, NOW)).toBe(ADDON);
  expect(tokens.read('refresh', text, NOW)).toBeNull();
  expect(tokens.read('access', text, until)).toBeNull();
  expect(tokens.read('access', `${text}A`, NOW)).toBeNull();
});

test('a new data key invalidates access tokens but not refresh tokens', async () => {
  await using dir = await tempDir();
  const { tokens, rotate } = tokensOf(new DataKeys(dir.path));
  const [access, refresh] = (['access', 'refresh'] as const).map(
    (kind) => tokens.make(kind, ADDON, NOW).text,
  );
  rotate();
  expect(tokens.read('access', access ?? '', NOW)).toBeNull();
  expect(tokens.read('refresh', refresh ?? '', NOW)).toBe(ADDON);
});
