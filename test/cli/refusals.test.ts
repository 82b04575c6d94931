import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { createClusterCa, createDomainCa, issueLeaf, type PemPair } from '../../agent/api/ca.ts';
import { askLeaf, askOffer } from '../../cli/lib/api/cluster-tls.ts';
import { foreignApps } from '../../cli/lib/foreign-apps.ts';
import { testAuthority } from '../helpers/certificates.ts';

const by = (email: string) => ({ user: { email } });
const [ADMIN, MEMBER] = ['ann@example.com', 'eve@example.com'];

test.for<[string, boolean, string[], string[]]>([
  ['belongs to a member', true, [MEMBER], [MEMBER]],
  ['a member has shared', true, [MEMBER, ADMIN], [MEMBER]],
  ['a member has transferred', true, [ADMIN, MEMBER], [MEMBER]],
  ['the admin has worked on', false, [MEMBER, ADMIN], [MEMBER, ADMIN]],
  ['the admin has made', false, [ADMIN, MEMBER], [ADMIN]],
])("an admin's command distrusts an app that %s: %s", async ([, isForeign, users, authors]) => {
  const answers: Record<string, unknown> = {
    '/account': { email: ADMIN },
    '/apps/blog/collaborators': users.map((email) => ({
      ...by(email),
      role: email === ADMIN ? 'admin' : 'member',
      permissions: [],
    })),
    '/apps/blog/releases/1': authors.map(by)[0],
    '/apps/blog/releases': authors.map(by),
  };
  const get = async (path: string) => answers[path];
  expect(await foreignApps({ get } as never, ['blog'])).toHaveLength(Number(isForeign));
});

/** A server with a certificate from `signer`, which sends `shown` as its CA. */
async function serverOf(signer: PemPair, shown = signer) {
  const leaf = await issueLeaf(signer, []);
  const server = createServer({ key: leaf.keyPem, cert: `${leaf.certPem}\n${shown.certPem}\n` }, (socket) =>
    socket.on('error', () => {}).resume(),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port, servername: '' };
}

test("vouches for a certificate only if the cluster's CA signed it", async () => {
  const ca = await testAuthority();
  expect(await askLeaf(await serverOf(ca), ca.certPem)).not.toBeNull();
  expect(await askLeaf(await serverOf(await createClusterCa(), ca), ca.certPem)).toBeNull();
});

test("offers to pin the CA that a server sends only if it is a cluster's", async () => {
  expect(await askOffer(await serverOf(await testAuthority()))).toMatchObject({ tag: 'cluster' });
  expect(await askOffer(await serverOf(await createDomainCa('example.com')))).toEqual({ tag: 'other' });
});
