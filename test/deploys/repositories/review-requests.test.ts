import { pino } from 'pino';
import { expect, test } from 'vitest';
import { ReviewRequests } from '../../../agent/deploys/repositories/review-requests.ts';
import type { BlobId, PipelineId, RepositoryId } from '../../../src/ids.ts';
import type { PullRequest } from '../../../src/api/deploys/git-host.ts';
import { REVIEW_APPS_MAX } from '../../../src/api/pipelines/plan-reviews.ts';
import { abandonedDeploy } from '../../../src/ledger/repositories/abandoned-deploy.ts';
import { appId, clusterWithApp, sealed, unsealed } from '../../ledger/builders.ts';
import { unattendedProblems } from '../../../src/monitoring/problems/checks/work.ts';

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const source = appId(1);
const pipeline = appId(3_000) as string as PipelineId;
const NEVER = new AbortController().signal;
const request = (fields: Partial<PullRequest> = {}): PullRequest => ({
  number: 7,
  branch: 'topic',
  commit: A,
  isFork: false,
  ...fields,
});

/** Creates an app in a pipeline, with a fake repository whose pull requests the test controls. */
function start() {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  const repository = appId(2_000) as string as RepositoryId;
  const secrets = { deployKey: null, hookSecret: sealed('secret'), token: sealed('t0ken') };
  const url = 'https://git.invalid/me/blog.git';
  const settings = { repository, url, branch: 'main', ...secrets, user: 'local@ash' };
  const review = { baseName: null, destroysStale: false, staleDays: 5, automatic: true };
  peer.run({ type: 'repository.set', app: source, settings });
  peer.run({ type: 'pipeline.set', pipeline, name: 'shop' });
  peer.run({ type: 'coupling.set', app: source, coupling: { pipeline, stage: 'staging' } });
  peer.run({ type: 'pipeline.review', pipeline, review });
  const there = { open: [request()] as readonly PullRequest[], fetched: 0, breaks: false };
  const told: string[] = [];
  const reviews = new ReviewRequests({
    localPeer: {
      view: () => peer.view,
      seal: (_owner, _key, value) => sealed(value),
      open: (_owner, _key, value) => unsealed(value) ?? '',
      command: async (command, context) => peer.run(command, context).map(({ id }) => id),
    },
    repositories: {
      whySkip: async ({ branch }) => (branch === 'docs' ? 'no change' : null),
      archive: async () => {
        there.fetched += 1;
        if (there.breaks) throw new Error('early EOF');
        return 'c'.repeat(64) as BlobId;
      },
    },
    client: { openRequests: async () => there.open },
    statuses: {
      tell: async ({ name }, _at, { status, reason }) => {
        told.push(`${name} ${status} ${reason ?? ''}`.trim());
        return null;
      },
    },
    replicate: async () => undefined,
    log: pino({ level: 'silent' }),
  });
  const ofReview = () => [...peer.view.apps.values()].filter(({ setup }) => setup !== null);
  return {
    there,
    told,
    peer,
    look: async () => {
      const { repository: connected, ...app } = peer.app();
      if (connected === null) throw new Error('not connected');
      await reviews.look(
        { app: { ...app, repository: connected }, repository: connected, token: 't0ken' },
        NEVER,
      );
    },
    /** All review apps, including destroyed ones. */
    all: ofReview,
    live: () => ofReview().filter(({ destroyed }) => !destroyed),
    settle: (status: 'succeeded' | 'failed', reason: string | null = null) => {
      for (const { id, setup } of ofReview()) {
        if (setup === null || setup.settled !== null) continue;
        const end = { setup: setup.setup, status, reason, manifestErrors: [], postdeploy: null };
        peer.run({ type: 'setup.settle', app: id, settled: end });
      }
    },
  };
}

test('creates a review app that follows the branch, and destroys it when the pull request closes', async () => {
  const one = start();
  await one.look();
  await one.look();
  expect(one.live()).toMatchObject([
    { name: 'shop-pr-7', coupling: { stage: 'review' }, setup: { version: A }, repository: null },
  ]);
  one.settle('succeeded');
  await one.look();
  expect(one.live()).toMatchObject([{ repository: { branch: 'topic', asked: null } }]);
  one.there.open = [request({ commit: B })];
  await one.look();
  await one.look();
  expect(one.live()).toMatchObject([{ repository: { asked: { by: 'webhook', commit: B } } }]);
  one.there.open = [];
  await one.look();
  expect(one.live()).toEqual([]);
  expect(one.told).toEqual(['shop-pr-7 building']);
});

test('recreates the app of a reopened pull request, unless a user destroyed it', async () => {
  const one = start();
  await one.look();
  one.settle('succeeded');
  await one.look();
  const open = one.there.open;
  one.there.open = [];
  await one.look();
  one.there.open = open;
  await one.look();
  one.settle('succeeded');
  await one.look();
  const [again] = one.live();
  if (again === undefined) throw new Error('no app');
  one.peer.run({ type: 'app.destroy', app: again.id });
  await one.look();
  expect(one.live()).toEqual([]);
  one.there.open = [request({ commit: B })];
  await one.look();
  expect(one.live()).toHaveLength(1);
});

test('reports a failed setup on the pull request, and retries with the next commit', async () => {
  const one = start();
  await one.look();
  one.settle('failed', 'It does not build');
  await one.look();
  expect(one.told).toEqual(['shop-pr-7 building', 'shop-pr-7 failed It does not build']);
  expect(one.all()).toHaveLength(1);
  one.there.open = [request({ commit: B })];
  await one.look();
  expect(one.live()).toHaveLength(1);
});

test("waits for a pull request's commit to become known, and keeps any existing app", async () => {
  const one = start();
  one.there.open = [request({ commit: null })];
  await one.look();
  expect(one.live()).toEqual([]);
  one.there.open = [request()];
  await one.look();
  one.settle('succeeded');
  one.there.open = [request({ commit: null })];
  await one.look();
  expect(one.live()).toMatchObject([{ name: 'shop-pr-7', setup: { version: A } }]);
});

test('creates apps for only the newest twenty pull requests, and none for forks', async () => {
  const one = start();
  const many = Array.from({ length: REVIEW_APPS_MAX + 5 }, (_, n) => request({ number: n + 1 }));
  one.there.open = [...many, request({ number: 100, isFork: true })];
  await one.look();
  const numbers = one.live().map(({ setup }) => setup?.review?.prNumber ?? 0);
  expect(numbers.toSorted((a, b) => a - b)).toEqual(many.slice(5).map(({ number }) => number));
  const newest = request({ number: 50 });
  one.there.open = [...many, newest];
  await one.look();
  expect(one.live()).toHaveLength(REVIEW_APPS_MAX);
  one.there.open = [...many.slice(0, -1), newest];
  await one.look();
  expect(one.live().map(({ setup }) => setup?.review?.prNumber)).toContain(50);
  expect(one.live()).toHaveLength(REVIEW_APPS_MAX);
});

test('leaves a manually created review app alone', async () => {
  const one = start();
  const setup = {
    setup: appId(9) as never,
    build: 'build',
    source: 'd'.repeat(64) as never,
    version: A,
    env: {},
  };
  const review = { pipeline, branch: 'topic', prNumber: 7 };
  const wish = { ...setup, buildpacks: null, review };
  one.peer.run({ type: 'setup.create', app: appId(8), name: 'by-hand', fallbackName: 'x', setup: wish });
  one.settle('succeeded');
  await one.look();
  one.there.open = [];
  await one.look();
  expect(one.live()).toMatchObject([{ name: 'by-hand', repository: null }]);
});

test('tries a failing fetch three times per commit, and keeps reporting the error', async () => {
  const one = start();
  one.there.breaks = true;
  for (let n = 0; n < 5; n += 1) await expect(one.look()).rejects.toThrow('early EOF');
  expect(one.there.fetched).toBe(3);
});

test("gives review apps the source's folder, and creates none for changes elsewhere", async () => {
  const one = start();
  one.peer.run({ type: 'layout.set', app: source, change: { folder: 'web' } });
  one.there.open = [request(), request({ number: 8, branch: 'docs', commit: B })];
  await one.look();
  expect(one.live()).toMatchObject([{ name: 'shop-pr-7', layout: { folder: 'web' }, buildpacks: [] }]);
});

test('fails the commit of a pull request that closes during its setup, unless it is reopened', async () => {
  const one = start();
  await one.look();
  const [made] = one.live();
  const need = () => abandonedDeploy(one.peer.view, made!, A);
  expect(need()).toBe('wait');
  one.there.open = [];
  await one.look();
  expect(need()).toMatchObject({ commit: A, status: 'failed' });
  one.there.open = [request()];
  await one.look();
  expect(need()).toBe('nothing');
});

test('the doctor lists a failed setup until the next attempt, and not for ever', async () => {
  const one = start();
  await one.look();
  one.settle('failed', 'No luck');
  expect(unattendedProblems(one.peer.view, 0)).toMatchObject([
    { message: 'The review app "shop-pr-7" could not be set up: No luck' },
  ]);
  expect(unattendedProblems(one.peer.view, Infinity)).toEqual([]);
  one.there.open = [request({ commit: B })];
  await one.look();
  expect(unattendedProblems(one.peer.view, 0)).toEqual([]);
});
