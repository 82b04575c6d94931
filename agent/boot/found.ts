import { randomBytes, randomUUID } from 'node:crypto';
import { replaceFileSync } from '../../outside/replace.ts';
import { roleOf } from '../../src/api/access.ts';
import { tokenHash } from '../../src/api/people/token.ts';
import type { Token } from '../../src/ledger/access/access-types.ts';
import type { View } from '../../src/ledger/view.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { createClusterCa } from '../api/ca.ts';
import type { DataKeys } from '../hosts/keys/data-keys.ts';
import { readSecretFile } from '../lib/files/secret-file.ts';
import type { ClusterSetting } from '../../src/ledger/settings/setting-types.ts';
import { hostTokenNames } from '../../src/ledger/issued/fold-issued.ts';
import { CA_KEY_NAME } from '../../src/ledger/authorities/authority-types.ts';
import { DEFAULT_POLICY } from '../../src/ledger/protection/policy.ts';
import { localZone } from '../../src/dynos/schedule/local-zone.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import type { AgentConfig } from './config/config.ts';

export type Founding = { readonly settingsOff?: readonly ClusterSetting[]; readonly hasPolicy: boolean };

/** Writes a cluster's first op, which names its founder, certificate authority, settings and first data key. */
export async function foundCluster(
  localPeer: LocalPeer,
  keys: DataKeys,
  { name, foundsWithPolicy, home }: AgentConfig,
  { settingsOff = [], hasPolicy }: Founding = { hasPolicy: foundsWithPolicy },
): Promise<void> {
  const key = keys.create();
  const { certPem, keyPem } = await createClusterCa();
  const caKey = keys.seal(key, 'cluster', CA_KEY_NAME, keyPem);
  const command = {
    type: 'cluster.found',
    name,
    peer: localPeer.self,
    caCert: certPem,
    caKey,
    key,
    // Without a home network, nobody could open `APP.local`, and programs must not take it for their address.
    settingsOff: home === null ? settingsOff : [...new Set([...settingsOff, 'local-names' as const])],
    ...(hasPolicy && { policy: { ...DEFAULT_POLICY, zone: localZone() } }),
  } as const;
  await localPeer.command(command, BY_KITH);
}

/**
 * Ensures that DIR/token holds a valid token. Creates it on first start, and registers it again if its op was lost. A
 * revoked or rotated token is replaced. That is safe: anyone who can read the file can also open the socket, which
 * needs no token.
 */
export async function ensureToken(localPeer: LocalPeer, path: string, name: string): Promise<void> {
  let token = readSecretFile(path)?.trim() ?? '';
  const { user, description } = hostTokenNames(name);
  // What is left of a damaged file must not become an admin's password. A user may choose any other text.
  const isCutShort =
    /^(?:k|ki|kit|kith|kith-[\w-]{0,42})$/.test(token) &&
    findToken(localPeer.view(), tokenHash(token)) === undefined &&
    localPeer
      .view()
      .tokens.values()
      .some((each) => each.description === description);
  if (!/^[ -~]+$/.test(token) || isCutShort || hasEnded(localPeer.view(), tokenHash(token))) {
    token = `kith-${randomBytes(32).toString('base64url')}`;
    replaceFileSync(path, `${token}\n`);
  }
  const hash = tokenHash(token);
  if (findToken(localPeer.view(), hash) !== undefined) return;
  await localPeer.command(
    {
      type: 'token.create',
      token: randomUUID(),
      hash,
      user,
      description,
      scopes: ['global'],
      expiresAt: null,
      role: roleOf(localPeer.view(), user) ?? 'admin',
      by: { user: 'kith', pass: null },
    },
    BY_KITH,
  );
}

function hasEnded(view: View, hash: string): boolean {
  return findToken(view, hash)?.revoked ?? view.tokens.values().some(({ firstHash }) => firstHash === hash);
}

function findToken(view: View, hash: string): Token | undefined {
  return [...view.tokens.values()].find((token) => token.hash === hash);
}
