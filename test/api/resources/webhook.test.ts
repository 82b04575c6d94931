import { createHmac } from 'node:crypto';
import { expect, test } from 'vitest';
import { parseRepositoryUrl } from '../../../src/lib/names/repository-url.ts';
import { isFromGitHost, readEvent } from '../../../src/api/deploys/webhook.ts';

const COMMIT = 'bffeb74224043ba2feb48d137756c8a9331c449a';
const NONE = '0'.repeat(40);

/** Push payloads as each git host documents them, reduced to the relevant fields. */
const PUSHES = {
  github: {
    ref: 'refs/heads/main',
    before: NONE,
    after: COMMIT,
    deleted: false,
    repository: { id: 1, full_name: 'me/blog', default_branch: 'main' },
  },
  forgejo: {
    ref: 'refs/heads/main',
    before: NONE,
    after: COMMIT,
    compare_url: '',
    repository: { id: 140, full_name: 'me/blog', default_branch: 'main' },
  },
  gitlab: {
    object_kind: 'push',
    event_name: 'push',
    ref: 'refs/heads/main',
    checkout_sha: COMMIT,
    after: COMMIT,
    project: { id: 15, path_with_namespace: 'me/blog', default_branch: 'main' },
    repository: { name: 'blog', url: 'git@example.com:me/blog.git' },
  },
};

test.each(Object.entries(PUSHES))('parses a push event from %s', (_host, payload) => {
  const pushed = { tag: 'push', branch: 'main', commit: COMMIT, isDefault: true };
  expect(readEvent(JSON.stringify(payload))).toEqual(pushed);
  expect(readEvent(new URLSearchParams({ payload: JSON.stringify(payload) }).toString())).toEqual(pushed);
  const deleted = { ...payload, ref: 'refs/heads/topic/a', after: NONE };
  expect(readEvent(JSON.stringify(deleted))).toEqual({
    tag: 'push',
    branch: 'topic/a',
    commit: null,
    isDefault: false,
  });
});

/** Payloads for an opened pull request, as each git host documents them. */
const REQUESTS = {
  github: {
    action: 'opened',
    number: 2,
    pull_request: { number: 2, state: 'open', head: { ref: 'topic', sha: COMMIT } },
    repository: { id: 1, full_name: 'me/blog', default_branch: 'main' },
  },
  forgejo: {
    action: 'synchronized',
    number: 2,
    pull_request: { id: 9, number: 2, state: 'open', head: { ref: 'topic', sha: COMMIT } },
    repository: { id: 140, full_name: 'me/blog', default_branch: 'main' },
  },
  gitlab: {
    object_kind: 'merge_request',
    event_type: 'merge_request',
    project: { id: 15, path_with_namespace: 'me/blog', default_branch: 'main' },
    object_attributes: { iid: 2, source_branch: 'topic', last_commit: { id: COMMIT }, action: 'open' },
  },
};

test.each(Object.entries(REQUESTS))('parses a pull request event from %s', (_host, payload) => {
  expect(readEvent(JSON.stringify(payload))).toEqual({ tag: 'request' });
  const labelled = {
    ...payload,
    ...('action' in payload ? { action: 'labeled' } : { object_attributes: { action: 'approved' } }),
  };
  expect(readEvent(JSON.stringify(labelled))).toEqual({ tag: 'other' });
});

test('treats an empty body as a change, and ignores tags, pings and invalid bodies', () => {
  expect([readEvent(''), readEvent('{}')]).toEqual([{ tag: 'news' }, { tag: 'news' }]);
  const others = [
    '{"zen":"Keep it logically awesome."}',
    '{"ref":"refs/tags/v1","after":"1"}',
    '[]',
    'null',
    '{',
  ];
  expect(others.map(readEvent)).toEqual(others.map(() => ({ tag: 'other' })));
});

test("verifies the secret with each git host's scheme", () => {
  const body = Buffer.from('{"ref":"refs/heads/main"}');
  const signature = createHmac('sha256', 's3cret').update(body).digest('hex');
  const right = [
    { 'x-hub-signature-256': `sha256=${signature}` },
    { 'x-forgejo-signature': signature },
    { 'x-gitea-signature': signature },
    { 'x-gitlab-token': 's3cret' },
  ];
  expect(right.map((headers) => isFromGitHost(headers, body, 's3cret'))).toEqual([true, true, true, true]);
  const wrong = [
    {},
    { 'x-hub-signature-256': '' },
    { 'x-hub-signature-256': 'sha256=00' },
    { 'x-gitlab-token': 'x' },
  ];
  expect(wrong.map((headers) => isFromGitHost(headers, body, 's3cret'))).toEqual([
    false,
    false,
    false,
    false,
  ]);
  expect(isFromGitHost({ 'x-forgejo-signature': signature }, Buffer.from('{}'), 's3cret')).toBe(false);
});

test('accepts a form signed over either the raw body or the JSON inside it', () => {
  const payload = '{"ref":"refs/heads/main","message":"Grüße + 100 %"}';
  const form = Buffer.from(new URLSearchParams({ payload }).toString());
  const sign = (signed: string | Buffer) => createHmac('sha256', 's3cret').update(signed).digest('hex');
  expect(isFromGitHost({ 'x-hub-signature-256': `sha256=${sign(form)}` }, form, 's3cret')).toBe(true);
  expect(isFromGitHost({ 'x-forgejo-signature': sign(payload) }, form, 's3cret')).toBe(true);
  expect(isFromGitHost({ 'x-forgejo-signature': sign('{}') }, form, 's3cret')).toBe(false);
});

test('parses repository URLs in the forms that users copy', () => {
  const read = (text: string) => {
    const { via, host, port } = parseRepositoryUrl(text);
    return `${via} ${host} ${port}`;
  };
  expect(read('https://github.com/me/blog.git')).toBe('http github.com 443');
  expect(read(' github.com/me/blog ')).toBe('http github.com 443');
  expect(read('http://kith:t0ken@git.lan:3000/me/blog')).toBe('http git.lan 3000');
  expect(read('git@github.com:me/blog.git')).toBe('ssh github.com 22');
  expect(read('ssh://git@git.lan:2222/me/blog.git')).toBe('ssh git.lan 2222');
  expect(read('ssh://git@[fd00::1]/me/blog.git')).toBe('ssh fd00::1 22');
  expect(read('git://git.lan/blog.git')).toBe('git git.lan 9418');
});

test.each([
  'blog',
  '/srv/blog.git',
  '../blog',
  'file:///srv/blog.git',
  'ext::sh -c id',
  'ssh://-oProxyCommand=id/blog.git',
  'ssh://-x@git.lan/blog.git',
  '-x@git.lan:blog.git',
  'https://github.com',
])('rejects "%s" as a repository URL', (text) => {
  expect(() => parseRepositoryUrl(text)).toThrow('is not the URL of a git repository');
});
