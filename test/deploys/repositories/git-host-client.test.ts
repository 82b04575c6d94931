import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { GitHostClient } from '../../../agent/deploys/repositories/git-host-client.ts';
import { gitHostApis } from '../../../src/api/deploys/git-host.ts';
import type { CommitStatus } from '../../../src/api/deploys/git-host.ts';
import { parseRepositoryUrl } from '../../../src/lib/names/repository-url.ts';

const COMMIT = 'a'.repeat(40);
const { signal } = new AbortController();
const building: CommitStatus = {
  commit: COMMIT,
  state: 'pending',
  context: 'kith/blog',
  description: 'Building',
  link: 'http://blog.localhost/',
};

type Asked = { readonly url: string; readonly headers: IncomingHttpHeaders; readonly body: unknown };

type Said = {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
};

async function startServer(answer: (request: IncomingMessage, port: number, body: string) => Said) {
  const server = createServer((request, response) => {
    void text(request).then((sent) => {
      const { status = 200, headers = {}, body = {} } = answer(request, port, sent);
      response.writeHead(status, { 'content-type': 'application/json', ...headers });
      response.end(JSON.stringify(body));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('No port');
  const { port } = address;
  return {
    repository: (at: string) => `http://127.0.0.1:${port}/${at}`,
    [Symbol.asyncDispose]: async () => void server.close(),
  };
}

/** Starts a fake git host that serves its API under `path` only. */
async function startHost(path: string, status = 201, answer: unknown = {}) {
  const asked: Asked[] = [];
  const server = await startServer(({ url = '', headers }, _port, body) => {
    if (!url.startsWith(path)) return { status: 404, body: { message: 'Not found' } };
    asked.push({ url, headers, body: body === '' ? null : JSON.parse(body) });
    return { status, body: answer };
  });
  return { ...server, asked };
}

const client = new GitHostClient(() => ({ allowed: ['127.0.0.1'] }));

test('sends a commit status to Forgejo or Gitea, including under a path prefix', async () => {
  await using host = await startHost('/git/api/v1/repos/me/blog/');
  await client.tell(host.repository('git/me/blog.git'), 't0ken', building, signal);
  expect(host.asked).toMatchObject([
    {
      url: `/git/api/v1/repos/me/blog/statuses/${COMMIT}`,
      headers: { authorization: 'token t0ken' },
      body: { state: 'pending', context: 'kith/blog', target_url: 'http://blog.localhost/' },
    },
  ]);
});

test('sends a commit status to GitLab, and accepts that it is already set', async () => {
  const answer = { message: "Cannot transition status via :run from :running (Reason(s): Status can't)" };
  await using host = await startHost('/api/v4/projects/group%2Fteam%2Fblog/', 400, answer);
  await client.tell(host.repository('group/team/blog.git'), 't0ken', building, signal);
  expect(host.asked).toMatchObject([
    { headers: { 'private-token': 't0ken' }, body: { state: 'running', name: 'kith/blog' } },
  ]);
});

test('sends a commit status to GitHub Enterprise Server with a truncated description', async () => {
  await using host = await startHost('/api/v3/repos/me/blog/');
  const failed = { ...building, state: 'failure', description: 'x'.repeat(500) } as const;
  await client.tell(host.repository('me/blog'), 't0ken', failed, signal);
  expect(host.asked).toMatchObject([{ body: { state: 'failure', description: 'x'.repeat(140) } }]);
});

test.each([
  [
    'GitHub',
    '/api/v3/repos/me/blog/pulls?state=open',
    {
      number: 7,
      head: { ref: 'topic', sha: COMMIT, repo: { full_name: 'me/blog' } },
      base: { ref: 'main', repo: { full_name: 'me/blog' } },
    },
    { number: 8, head: { ref: 'main', sha: COMMIT, repo: null }, base: { repo: { full_name: 'me/blog' } } },
  ],
  [
    'Forgejo',
    '/api/v1/repos/me/blog/pulls?state=open',
    {
      number: 7,
      head: { label: 'topic', ref: 'topic', sha: COMMIT, repo: { full_name: 'me/blog' } },
      base: { label: 'main', ref: 'main', repo: { full_name: 'me/blog' } },
    },
    {
      number: 8,
      head: { ref: 'main', sha: COMMIT, repo: { full_name: 'eve/blog' } },
      base: { ref: 'main', repo: { full_name: 'me/blog' } },
    },
  ],
  [
    'GitLab',
    '/api/v4/projects/me%2Fblog/merge_requests?state=opened',
    { iid: 7, source_branch: 'topic', sha: COMMIT, source_project_id: 15, target_project_id: 15 },
    { iid: 8, source_branch: 'main', sha: COMMIT, source_project_id: 99, target_project_id: 15 },
  ],
])('reads open pull requests from %s and flags those from forks', async (_host, path, own, fork) => {
  await using host = await startHost(path, 200, [own, fork]);
  expect(await client.openRequests(host.repository('me/blog.git'), 't0ken', signal)).toEqual([
    { number: 7, branch: 'topic', commit: COMMIT, isFork: false },
    { number: 8, branch: 'main', commit: COMMIT, isFork: true },
  ]);
});

test('reads every page of open pull requests, even if pages are short', async () => {
  const page = (number: number) => [
    { iid: number, source_branch: 'topic', sha: null, source_project_id: 1, target_project_id: 1 },
  ];
  await using host = await startServer(({ url = '' }, port) =>
    url.endsWith('&page=1')
      ? { body: page(1), headers: { link: `<http://127.0.0.1:${port}/x?page=2>; rel="next"` } }
      : { body: page(2), headers: { link: `<http://127.0.0.1:${port}/x?page=1>; rel="first"` } },
  );
  const found = await client.openRequests(host.repository('me/blog'), 't0ken', signal);
  expect(found.map(({ number, commit }) => ({ number, commit }))).toEqual([
    { number: 1, commit: null },
    { number: 2, commit: null },
  ]);
});

test.each([
  ['GitHub', '/api/v3/repos/me/blog', 307, '/api/v3/repositories/7'],
  ['Forgejo', '/api/v1/repos/me/blog', 307, '/api/v1/repos/us/weblog'],
  ['GitLab', '/api/v4/projects/me%2Fblog', 405, '/api/v4/projects/7'],
])('follows a repository that was renamed on %s', async (_host, old, refusal, now) => {
  const told: string[] = [];
  await using host = await startServer(({ url = '', method = '', headers }) => {
    if (url === old) return { status: 301, headers: { location: `http://elsewhere.invalid${now}` } };
    if (url.startsWith(`${old}/`)) return { status: refusal };
    if (!url.startsWith(now)) return { status: 302, headers: { location: '/users/sign_in' } };
    told.push(`${method} ${url} ${headers.authorization ?? String(headers['private-token'])}`);
    return { status: 201 };
  });
  await client.tell(host.repository('me/blog.git'), 't0ken', building, signal);
  expect(told).toEqual([expect.stringMatching(`^POST ${now}/statuses/${COMMIT} .*t0ken$`)]);
});

test('distinguishes a temporary outage from a rejection', async () => {
  await using busy = await startServer(() => ({ status: 502 }));
  const at = busy.repository('me/blog');
  await expect(client.tell(at, 't0ken', building, signal)).rejects.toMatchObject({ code: 'unavailable' });
  await busy[Symbol.asyncDispose]();
  await expect(client.tell(at, 't0ken', building, signal)).rejects.toMatchObject({
    code: 'unavailable',
    message: expect.stringContaining('ECONNREFUSED'),
  });
});

test('reports a token without write access, and a server without a supported API', async () => {
  await using closed = await startHost('/api/v1/', 403, { message: 'token lacks write:repository' });
  await expect(client.tell(closed.repository('me/blog'), 't0ken', building, signal)).rejects.toThrow(
    'refused the token (status 403: token lacks write:repository)',
  );
  await using plain = await startHost('/none');
  await expect(client.tell(plain.repository('me/blog'), 't0ken', building, signal)).rejects.toThrow(
    'No GitHub, Forgejo or GitLab API',
  );
});

test('does not connect to an address that an admin has not allowed', async () => {
  await using host = await startHost('/');
  const careful = new GitHostClient(() => ({ allowed: [] }));
  await expect(careful.tell(host.repository('me/blog'), 't0ken', building, signal)).rejects.toThrow(
    'Cannot connect to "127.0.0.1"',
  );
  expect(host.asked).toEqual([]);
});

test('derives the API URL from the repository URL', () => {
  const at = (url: string) => gitHostApis(parseRepositoryUrl(url)).map((api) => api.url);
  const github = ['https://api.github.com/repos/me/blog'];
  expect(at('https://github.com/me/blog.git')).toEqual(github);
  expect(at('git@github.com:me/blog.git')).toEqual(github);
  expect(at('git@gitlab.com:group/team/blog.git')).toEqual([
    'https://gitlab.com/api/v4/projects/group%2Fteam%2Fblog',
  ]);
  expect(at('ssh://git@git.lan:2222/me/blog.git')[0]).toBe('https://git.lan/api/v1/repos/me/blog');
  expect(at('git://git.lan/me/blog.git')).toEqual([]);
  expect(at('https://git.lan/blog.git')).toEqual([]);
});

test.each([
  [409, 'Another update is in progress'],
  [403, 'API rate limit exceeded'],
])('treats status %i with "%s" as temporary, and does not blame the token', async (status, message) => {
  await using host = await startHost('/api/', status, { message });
  await expect(client.tell(host.repository('me/blog.git'), 't0ken', building, signal)).rejects.toMatchObject({
    code: 'unavailable',
    message: `The git host responded with status ${status}: ${message}`,
  });
});

test('sends no emoji to GitHub', async () => {
  await using host = await startHost('/api/v3/');
  await client.tell(host.repository('me/blog.git'), 't0ken', { ...building, description: 'é 🐛' }, signal);
  expect(host.asked).toMatchObject([{ body: { description: 'é \uFFFD' } }]);
});
