import { expect, test } from 'vitest';
import type { RepositoryResource } from '../../src/api/deploys/repository.ts';
import { runKith, type Ran } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const PATH = '/kith/apps/blog/repository';
const REPOSITORY: RepositoryResource = {
  id: 'repository-id',
  app: { id: 'blog-id', name: 'blog' },
  url: 'https://git.invalid/me/blog.git',
  branch: 'main',
  deploy_key: null,
  webhook: { url: 'http://peer/kith/webhooks/blog-id', secret: 's3cret' },
  status: 'building',
  commit: 'a'.repeat(40),
  reason: null,
  status_error: null,
  outcome: null,
  skip_ci: true,
  user: { email: 'ada@example.com' },
  created_at: '2026-01-02T03:04:05.000Z',
  updated_at: '2026-01-02T03:04:05.000Z',
};

function kith(stub: StubApi, line: string): Promise<Ran> {
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret', KITH_APP: 'blog' };
  return runKith(line.split(' '), { env });
}

test('repo:connect sends URL, branch and token, and prints the webhook', async () => {
  await using stub = await StubApi.start();
  stub.on(`PUT ${PATH}`, { ...REPOSITORY, status: 'waiting' }).on(`GET ${PATH}`, REPOSITORY);
  const { status, stdout, stderr } = await kith(stub, `repo:connect ${REPOSITORY.url} -b main --token t0ken`);
  expect(status).toBe(0);
  expect(stub.sent(`PUT ${PATH}`).body).toEqual({ url: REPOSITORY.url, branch: 'main', token: 't0ken' });
  expect(stderr).toContain('building aaaaaaaa');
  expect(stdout).toContain('URL:    http://peer/kith/webhooks/blog-id\n  Secret: s3cret');
});

test('repo:connect --folder sets the folder before it connects', async () => {
  await using stub = await StubApi.start();
  stub
    .on('PATCH /kith/apps/blog/layout', { folder: 'api' })
    .on(`PUT ${PATH}`, { ...REPOSITORY, status: 'waiting' })
    .on(`GET ${PATH}`, { ...REPOSITORY, status: 'deployed' });
  expect((await kith(stub, `repo:connect ${REPOSITORY.url} --folder api`)).status).toBe(0);
  expect(stub.asked.slice(0, 2)).toEqual(['PATCH /kith/apps/blog/layout', `PUT ${PATH}`]);
  expect(stub.sent('PATCH /kith/apps/blog/layout').body).toEqual({ folder: 'api' });
});

test('repo:connect prints the deploy key for an SSH URL and does not wait', async () => {
  await using stub = await StubApi.start();
  const key = 'ssh-ed25519 AAAA kith-blog';
  stub.on(`PUT ${PATH}`, { ...REPOSITORY, status: 'waiting', commit: null, deploy_key: key });
  const { status, stdout } = await kith(stub, 'repo:connect git@git.invalid:me/blog.git');
  expect(status).toBe(0);
  expect(stdout).toContain(`  ${key}\nThen deploy: kith repo:deploy -a blog`);
});

test.each([
  ['failed', 'aaaaaaaa was not deployed: It does not build'],
  ['unreachable', 'The branch was not deployed: It does not build'],
] as const)('repo:deploy fails with the reason if the status is %s', async (status, said) => {
  await using stub = await StubApi.start();
  stub
    .on(`POST ${PATH}/deploys`, { ...REPOSITORY, status: 'waiting' })
    .on(`GET ${PATH}`, { ...REPOSITORY, status, reason: 'It does not build' });
  const ran = await kith(stub, 'repo:deploy');
  expect(ran.status).toBe(1);
  expect(ran.stderr).toContain(said);
});
