import { expect, test } from 'vitest';
import type { OpId, RepositoryId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { dutiesIn } from '../../src/ledger/areas.ts';
import {
  deployRequest,
  isTroubleNews,
  nextLookMs,
  planDeploy,
} from '../../src/ledger/repositories/plan-deploy.ts';
import { repositoryOfDuty } from '../../src/ledger/repositories/repository-duties.ts';
import type {
  DeployReport,
  Repository,
  RepositoryReport,
} from '../../src/ledger/repositories/repository-types.ts';
import { appId, clusterWithApp, sealed, sync } from './builders.ts';

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const id = (n: number): RepositoryId => appId(2_000 + n) as string as RepositoryId;
const app = appId(1);

const connect = (n: number): Command => ({
  type: 'repository.set',
  app,
  settings: {
    repository: id(n),
    url: 'https://example.com/me/blog.git',
    branch: 'main',
    deployKey: null,
    hookSecret: sealed('secret'),
    token: null,
    user: 'ada@example.com',
  },
});
const ask = (by: 'user' | 'webhook', commit: string | null = null): Command => ({
  type: 'repository.ask',
  app,
  repository: id(1),
  by,
  commit,
});
const report = (news: Partial<RepositoryReport>, n = 1): Command => ({
  type: 'repository.report',
  app,
  repository: id(n),
  report: { deploy: null, trouble: null, answered: null, hostKeys: null, ...news },
});
const deployOf = (news: Partial<DeployReport> = {}): DeployReport => ({
  commit: A,
  status: 'deployed',
  reason: null,
  turn: 1,
  attempt: 1,
  ...news,
});

const repositoryWith = (fields: Partial<Repository> = {}): Repository => ({
  repository: id(1),
  url: 'https://example.com/me/blog.git',
  branch: 'main',
  deployKey: null,
  hookSecret: sealed('secret'),
  token: null,
  user: 'ada@example.com',
  createdAt: 0,
  updatedAt: 0,
  asked: null,
  deploy: null,
  trouble: null,
  answered: null,
  hostKeys: null,
  ...fields,
});

test('a repository has one duty while connected, and reconnecting creates a new duty', () => {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  const duties = () => dutiesIn(peer.view).filter(({ kind }) => kind === 'repository');
  expect(duties()).toEqual([]);
  peer.run(connect(1));
  const [first] = duties();
  if (first === undefined) throw new Error('no duty');
  expect(repositoryOfDuty(peer.view, first)?.repository.url).toBe('https://example.com/me/blog.git');
  peer.run(report({ deploy: deployOf(), hostKeys: 'keys' }));
  expect(duties()).toEqual([first]);
  peer.run(connect(2));
  expect(repositoryOfDuty(peer.view, first)).toBe(null);
  // Reports about the previous connection are ignored.
  expect(peer.run(report({ deploy: deployOf() }))).toEqual([]);
  expect(peer.app().repository).toMatchObject({ repository: id(2), deploy: null, hostKeys: null });
  peer.run({ type: 'repository.set', app, settings: null });
  expect([duties(), peer.app().repository]).toEqual([[], null]);
});

test('a repeated webhook writes nothing, and two peers that both report agree afterwards', () => {
  const [a, b] = clusterWithApp(2);
  if (a === undefined || b === undefined) throw new Error('no peers');
  a.run(connect(1));
  expect(a.run(ask('webhook', A))).toHaveLength(1);
  expect(a.run(ask('webhook', A))).toEqual([]);
  // Custom webhooks name no commit, so each one may announce a new commit.
  expect(a.run(ask('webhook'))).toHaveLength(1);
  expect(a.run(ask('webhook'))).toHaveLength(1);
  expect(a.run(ask('user'))).toHaveLength(1);
  sync(a, b);
  a.run(report({ deploy: deployOf({ status: 'failed', reason: 'somebody else pushed meanwhile' }) }));
  b.run(report({ deploy: deployOf() }));
  sync(a, b);
  sync(b, a);
  expect(a.app().repository).toEqual(b.app().repository);
});

test('each commit is tried once, whether it builds or not', () => {
  expect(planDeploy(repositoryWith(), A, null)).toEqual({
    do: 'deploy',
    deploy: deployOf({ status: 'building' }),
  });
  for (const status of ['deployed', 'failed'] as const) {
    const dealtWith = repositoryWith({ deploy: deployOf({ status }) });
    expect(planDeploy(dealtWith, A, null)).toEqual({ do: 'nothing' });
    expect(planDeploy(dealtWith, B, A)).toMatchObject({ do: 'deploy', deploy: { commit: B, turn: 2 } });
  }
});

test('resetting a branch to an earlier commit creates a new release', () => {
  const first = planDeploy(repositoryWith(), A, null);
  const back = planDeploy(repositoryWith({ deploy: deployOf({ commit: B, turn: 2 }) }), A, B);
  if (first.do !== 'deploy' || back.do !== 'deploy') throw new Error('not deployed');
  expect(deployRequest(repositoryWith(), back.deploy)).not.toBe(
    deployRequest(repositoryWith(), first.deploy),
  );
});

test('does not rebuild a commit that was already pushed to the app', () => {
  expect(planDeploy(repositoryWith(), A, A)).toEqual({ do: 'report', deploy: deployOf() });
});

test('a deploy request from a user retries a failed commit once', () => {
  const op = 'wish' as OpId;
  const failed = { deploy: deployOf({ status: 'failed' }), asked: { op, by: 'user', commit: null } } as const;
  expect(planDeploy(repositoryWith(failed), A, null)).toMatchObject({ do: 'deploy', deploy: { turn: 2 } });
  expect(planDeploy(repositoryWith({ ...failed, answered: op }), A, null)).toEqual({ do: 'nothing' });
});

test('gives up on a build after three unfinished attempts', () => {
  const begun = (attempt: number) =>
    planDeploy(repositoryWith({ deploy: deployOf({ status: 'building', attempt }) }), A, null);
  expect(begun(1)).toMatchObject({ do: 'deploy', deploy: { turn: 1, attempt: 2 } });
  expect(begun(3)).toMatchObject({ do: 'report', deploy: { status: 'failed' } });
});

test('polls every minute, less often with webhooks, and backs off while the git host is down', () => {
  expect([nextLookMs(0, false, 0), nextLookMs(0, false, 1)]).toEqual([45_000, 75_000]);
  expect(nextLookMs(0, true, 0.5)).toBe(15 * 60_000);
  const waits = [1, 3, 4, 5, 1_000].map((failures) => nextLookMs(failures, true, 0.5) / 60_000);
  expect(waits).toEqual([1, 1, 2, 4, 15]);
});

test('a git host that is down for a day causes only a few ledger writes', () => {
  let known = repositoryWith({ deploy: deployOf() });
  let lines = 0;
  for (let failures = 1; failures <= 100; failures += 1) {
    // Git reports a different message each time.
    const trouble = `timed out after ${failures} ms`;
    if (!isTroubleNews(known, trouble, failures)) continue;
    lines += 1;
    known = { ...known, trouble };
  }
  expect(lines).toBe(4);
  expect(isTroubleNews(repositoryWith(), 'refused', 1)).toBe(true);
});

const skipped = { commit: B, reason: 'any' };

test.each<[string, readonly Partial<RepositoryReport>[], boolean]>([
  ['format 11', [{ skipped: null }], true],
  ['before format 11', [{}, { skipped: null }], false],
  ['before format 11 that has skipped a commit', [{}, { skipped }, { skipped: null }], true],
  [
    'before format 11 that skips by path only now',
    [{}, { skipped: { ...skipped, knowsSetting: true } }],
    false,
  ],
])('a connection from %s keeps its way with [skip ci] until that is set', (_name, reports, obeys) => {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  peer.run(connect(1));
  for (const news of reports) peer.run(report({ deploy: deployOf(), ...news }));
  const before = peer.view.apps.get(app)?.repository;
  expect(before?.obeysSkipMarks).toBe(obeys);
  peer.run({ type: 'repository.update', app, obeysSkipMarks: !obeys });
  expect(peer.view.apps.get(app)?.repository).toEqual({
    ...before,
    obeysSkipMarks: !obeys,
    updatedAt: expect.any(Number),
  });
});
