import { expect, test } from 'vitest';
import { pino } from 'pino';
import { Changes } from '../../../agent/lib/waiting/changes.ts';
import { closeIfAbandoned } from '../../../agent/deploys/repositories/close-if-abandoned.ts';
import { describeStatus } from '../../../cli/lib/deploys/push/repository.ts';
import { repositoryResource } from '../../../src/api/deploys/repository.ts';
import { CommitStatuses } from '../../../agent/deploys/repositories/commit-statuses.ts';
import { RepositoryReports } from '../../../agent/deploys/repositories/repository-reports.ts';
import { RepositoryFollower } from '../../../agent/deploys/repositories/follow-repository.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId, RepositoryId } from '../../../src/ids.ts';
import { dutiesIn } from '../../../src/ledger/areas.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Remote, RemoteDeploy, Repositories } from '../../../src/interfaces/repositories.ts';
import { eventually } from '../../helpers/eventually.ts';
import { appId, clusterWithApp, sealed, unsealed } from '../../ledger/builders.ts';
import type { ReleaseId } from '../../../src/ids.ts';
import type { Failure } from '../../../src/ledger/outcomes/outcome-types.ts';
import { shownDeploy } from '../../../src/ledger/repositories/shown-deploy.ts';
import { slugOf } from '../../api/resources/builders.ts';

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const app = appId(1);
const repository = appId(2_000) as string as RepositoryId;

/** A fake git server whose contents the test controls. */
class FakeRepositories implements Repositories {
  head: string | null = A;
  down: string | null = null;
  refuses: string | null = null;
  /** How many fetches fail with a broken connection. */
  breaks = 0;
  readonly looked: Remote[] = [];
  readonly deployed: RemoteDeploy[] = [];

  async look(remote: Remote) {
    this.looked.push(remote);
    if (this.down !== null) throw new Error(this.down);
    return { commit: this.head, hostKeys: 'keys' };
  }

  skips: string | null = null;

  async whySkip() {
    return this.skips;
  }

  archive(): Promise<BlobId> {
    throw new Error('Nobody asks for archives here');
  }

  async deploy(deploy: RemoteDeploy) {
    this.deployed.push(deploy);
    if (this.breaks > 0) {
      this.breaks -= 1;
      throw new Error('early EOF');
    }
    return this.refuses;
  }
}

function start({ user = 'ada@example.com', breaks = 0, refusal = null as string | null } = {}) {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  peer.run({
    type: 'repository.set',
    app,
    settings: {
      repository,
      url: 'https://git.invalid/me/blog.git',
      branch: 'main',
      deployKey: null,
      hookSecret: sealed('secret'),
      token: sealed('t0ken'),
      user,
    },
  });
  const there = new FakeRepositories();
  there.breaks = breaks;
  const told: unknown[] = [];
  const stop = new AbortController();
  const changes = new Changes();
  const run = peer.run.bind(peer);
  peer.run = (...args) => {
    const ops = run(...args);
    changes.announce();
    return ops;
  };
  const localPeer: Pick<LocalPeer, 'view' | 'open' | 'command' | 'when'> = {
    when: changes.when,
    view: () => peer.view,
    open: (_owner, _key, value) => unsealed(value) ?? '',
    command: async (command, context) => peer.run(command, context).map(({ id }) => id),
  };
  const log = pino({ level: 'silent' });
  const follower = new RepositoryFollower({
    localPeer,
    repositories: there,
    statuses: new CommitStatuses({
      client: {
        tell: async (url, token, { commit, state, context, link }) => {
          told.push({ url, token, commit, state, context, link });
          if (refusal !== null) throw new Error(refusal);
        },
      },
      webUrl: ({ name }) => `http://${name}.localhost/`,
      onPending: (status) => void closeIfAbandoned({ localPeer, closing: stop.signal, log }, status),
    }),
    reports: new RepositoryReports(localPeer),
    log,
  });
  const duty = dutiesIn(peer.view).find(({ kind }) => kind === 'repository');
  if (duty === undefined) throw new Error('no duty');
  const ask = (by: 'user' | 'webhook', commit: string | null) =>
    peer.run({ type: 'repository.ask', app, repository, by, commit });
  return {
    peer,
    there,
    told,
    ask,
    following: follower.follow(duty, stop.signal),
    state: () => peer.app().repository,
    [Symbol.asyncDispose]: async () => stop.abort(),
  };
}

test('deploys the first commit immediately and later ones on webhooks, until disconnected', async () => {
  await using one = start();
  await eventually(() => one.state()?.deploy?.status === 'deployed');
  expect(one.there.looked[0]).toMatchObject({ url: 'https://kith:t0ken@git.invalid/me/blog.git' });
  expect(one.there.deployed).toMatchObject([{ commit: A, branch: 'main', remote: { hostKeys: 'keys' } }]);
  one.there.head = B;
  one.ask('webhook', B);
  await eventually(() => one.state()?.deploy?.commit === B && one.state()?.deploy?.status === 'deployed');
  expect(one.there.deployed.map(({ commit }) => commit)).toEqual([A, B]);
  one.peer.run({ type: 'repository.set', app, settings: null });
  await one.following;
});

test("retries a failed commit only at a user's request", async () => {
  await using one = start();
  one.there.refuses = 'It does not build';
  await eventually(() => one.state()?.deploy?.status === 'failed');
  expect(one.state()?.deploy?.reason).toBe('It does not build');
  one.ask('webhook', A);
  await eventually(() => one.there.looked.length === 2);
  one.there.refuses = null;
  one.ask('user', null);
  await eventually(() => one.state()?.deploy?.status === 'deployed');
  expect(one.there.deployed).toHaveLength(2);
});

test('reports an unreachable server or a missing branch, and keeps the current deploy', async () => {
  await using one = start();
  await eventually(() => one.state()?.deploy?.status === 'deployed');
  one.there.down = 'Connection refused';
  one.ask('user', null);
  await eventually(() => one.state()?.trouble === 'Connection refused');
  one.there.down = null;
  one.there.head = null;
  one.ask('user', null);
  await eventually(() => one.state()?.trouble === 'The repository has no branch "main"');
  expect(one.state()?.deploy).toMatchObject({ commit: A, status: 'deployed' });
  one.there.head = A;
  one.ask('webhook', A);
  await eventually(() => one.state()?.trouble === null);
});

test('retries a failed fetch as the same deploy, and gives up after three attempts', async () => {
  await using one = start({ breaks: 3 });
  for (const times of [1, 2]) {
    await eventually(() => one.there.deployed.length === times);
    expect(one.state()?.deploy).toMatchObject({ status: 'building', attempt: times, turn: 1 });
    one.ask('user', null);
  }
  await eventually(() => one.state()?.deploy?.status === 'failed');
  expect(one.state()?.deploy?.reason).toBe('early EOF');
  expect(new Set(one.there.deployed.map(({ request }) => request)).size).toBe(1);
});

test('stops deploying if the user who connected the repository lacks permission', async () => {
  await using one = start({ user: 'eve@example.com' });
  await eventually(() => one.state()?.trouble != null);
  expect(one.state()?.trouble).toContain(
    'eve@example.com, who connected the repository, no longer has permission to deploy',
  );
  expect(one.there.looked).toEqual([]);
});

test('sends each deploy status to the git host once, and reports a rejection', async () => {
  await using one = start({ refusal: 'The git host refused the token' });
  await eventually(() => one.told.length === 2);
  const said = { url: expect.stringContaining('git.invalid/me/blog.git'), token: 't0ken', commit: A };
  const seen = { context: 'kith/blog', link: 'http://blog.localhost/' };
  expect(one.told).toEqual([
    { ...said, ...seen, state: 'pending' },
    { ...said, ...seen, state: 'success' },
  ]);
  await eventually(() => one.state()?.statusTrouble === 'The git host refused the token');
  one.ask('webhook', null);
  await eventually(() => one.there.looked.length === 2);
  expect(one.told).toHaveLength(2);
});

test('sends a status until the git host is back, also after the next commit', async () => {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  const answers = [new PlatformError('unavailable', 'Away'), null, new PlatformError('unavailable', 'Away')];
  const heard: string[] = [];
  const statuses = new CommitStatuses({
    client: {
      tell: async (_url, _token, { state }) => {
        heard.push(state);
        const answer = answers.length > 1 ? answers.shift() : answers[0];
        if (answer != null) throw answer;
      },
    },
    webUrl: () => 'http://blog.localhost/',
  });
  const tell = (status: 'building' | 'deployed', commit = A) =>
    statuses.tell(
      peer.app(),
      { url: 'https://git.invalid/me/blog.git', token: 't0ken' },
      { commit, status, reason: null, turn: 1 },
      new AbortController().signal,
    );
  expect([await tell('building'), await tell('building'), await tell('building')]).toEqual([
    'Away',
    null,
    undefined,
  ]);
  for (let looks = 0; looks < 7; looks += 1) await tell('deployed');
  expect(heard).toEqual(['pending', 'pending', ...Array.from({ length: 7 }, () => 'success')]);
  answers[0] = null;
  heard.length = 0;
  await tell('building', B);
  await tell('building', B);
  expect(heard).toEqual(['pending', 'success']);
});

/** A follower whose deploys create releases. */
function startReleasing(types: Readonly<Record<string, string>>) {
  const one = start();
  one.there.deploy = async ({ commit }) => {
    one.peer.run({ type: 'release.deploy', app, slug: { ...slugOf(types), commit }, description: '' });
    return null;
  };
  const newest = (): ReleaseId => one.peer.app().heads[0] as ReleaseId;
  const states = (): string => one.told.map((each) => (each as { state: string }).state).join();
  return {
    ...one,
    newest,
    released: () => eventually(() => one.state()?.deploy?.status === 'deployed'),
    hears: (all: string) => eventually(() => states() === all),
    judge: (failure: Failure | null) =>
      one.peer.run({ type: 'release.outcome', app, release: newest(), launch: { isCanary: false, failure } }),
  };
}

test('a commit whose release command fails gets a failed status', async () => {
  await using one = startReleasing({ web: 'serve', release: 'false' });
  await one.released();
  const result = { status: 'failed', output: null, reason: null } as const;
  one.peer.run({ type: 'release.settle', app, release: one.newest(), slug: slugOf().id, ...result });
  await one.hears('pending,failure');
  expect(shownDeploy(one.peer.app())?.reason).toBe('The release command failed');
});

test('a config change mends a crashing commit, but does not spoil a live one', async () => {
  await using one = startReleasing({ web: 'serve' });
  const crash = { cause: 'crash', reason: 'web.1 keeps crashing' };
  await one.released();
  one.judge(crash);
  await one.hears('pending,failure');
  one.peer.run({ type: 'config.patch', app, config: { KEY: sealed('right') } });
  one.judge(null);
  await one.hears('pending,failure,success');
  one.peer.run({ type: 'config.patch', app, config: { KEY: sealed('wrong') } });
  one.judge(crash);
  expect(shownDeploy(one.peer.app())?.status).toBe('deployed');
});

test.each([
  ['held', 'failure'],
  ['accepted', 'success'],
] as const)('a commit that answers with errors and is %s gets the status %s', async (stage, state) => {
  await using one = startReleasing({ web: 'serve' });
  await one.released();
  one.judge(null);
  await one.hears('pending,success');
  one.there.head = B;
  one.ask('webhook', B);
  await one.hears('pending,success,pending');
  await one.released();
  const failure = { cause: 'errors', reason: 'GET / returns 500' };
  const launch = {
    isCanary: false,
    failure,
    isAboutErrors: true,
    hold: { round: 0, stage, type: 'web' },
  } as const;
  one.peer.run({ type: 'release.outcome', app, release: one.newest(), launch });
  await one.hears(`pending,success,pending,${state}`);
});

test('a commit does not stay pending when the next one arrives', async () => {
  await using one = startReleasing({ web: 'serve' });
  await one.released();
  one.there.head = B;
  one.ask('webhook', B);
  await one.hears('pending,failure,pending');
  expect(one.told).toMatchObject([{ commit: A }, { commit: A }, { commit: B }]);
});

test('a commit whose build was cut short does not stay pending', async () => {
  await using one = start({ breaks: 1 });
  await eventually(() => one.there.deployed.length === 1);
  one.there.head = B;
  one.ask('webhook', B);
  await eventually(() => one.told.length === 4);
  expect(one.told[1]).toMatchObject({ commit: A, state: 'failure' });
});

test('a replaced commit that becomes live after all turns successful', async () => {
  await using one = startReleasing({ web: 'serve' });
  await one.released();
  one.there.deploy = async () => {
    one.judge(null);
    return 'It does not build';
  };
  one.there.head = B;
  one.ask('webhook', B);
  await one.hears('pending,failure,pending,failure,success');
  expect(one.told.at(-1)).toMatchObject({ commit: A });
});

test('a commit gets its status although its branch is gone', async () => {
  await using one = startReleasing({ web: 'serve' });
  await one.released();
  one.there.head = null;
  one.judge(null);
  await one.hears('pending,success');
  expect(one.told.at(-1)).toMatchObject({ commit: A });
});

test("keeps the last deploy when it skips a commit, and never skips a user's request", async () => {
  await using one = start();
  const within = { withinMs: 60_000 };
  one.there.skips = 'no change';
  await eventually(() => one.state()?.deploy?.status === 'deployed', within);
  one.there.head = B;
  one.ask('webhook', B);
  await eventually(() => one.state()?.skipped?.commit === B, within);
  expect(one.state()?.deploy?.commit).toBe(A);
  one.ask('user', null);
  one.ask('webhook', null);
  await eventually(() => one.there.deployed.length === 2, within);
  expect(one.state()).toMatchObject({ skipped: null, deploy: { commit: B } });
});

test.each([
  { type: 'app.destroy', app },
  { type: 'repository.set', app, settings: null },
] as const)('a commit does not stay pending after $type', async (command) => {
  await using one = startReleasing({ web: 'serve' });
  await one.released();
  one.peer.run(command);
  await one.hears('pending,failure');
});

test('a commit gets its result under the old name of a renamed app', async () => {
  await using one = startReleasing({ web: 'serve' });
  await one.released();
  one.peer.run({ type: 'app.update', app, name: 'diary' });
  one.judge(null);
  await one.hears('pending,success');
  expect(one.told.at(-1)).toMatchObject({ context: 'kith/blog' });
});

test('says which release has replaced a deployed commit', async () => {
  await using one = startReleasing({ web: 'serve' });
  const shown = () =>
    describeStatus(repositoryResource(one.peer.app(), one.state()!, { url: '', secret: null }));
  await one.released();
  one.judge(null);
  expect(shown()).toBe('deployed aaaaaaaa');
  one.peer.run({ type: 'release.deploy', app, slug: { ...slugOf(), commit: B }, description: 'Push' });
  expect(shown()).toMatch(/^aaaaaaaa was replaced: .* \(Push\), with commit bbbbbbbb$/);
});

test('connecting requests a deploy if the folder has changed since the last build', async () => {
  await using one = startReleasing({ web: 'serve' });
  await one.released();
  const connect = (id: number) => {
    const { url, branch, deployKey, hookSecret, token, user } = one.state()!;
    const settings = { url, branch, deployKey, hookSecret, token, user };
    one.peer.run({
      type: 'repository.set',
      app,
      settings: { ...settings, repository: appId(id) as string as RepositoryId },
    });
    return one.state()?.asked?.by;
  };
  expect(connect(2_001)).toBeUndefined();
  one.peer.run({ type: 'layout.set', app, change: { folder: 'web' } });
  expect(connect(2_002)).toBe('user');
  one.peer.run({ type: 'release.deploy', app, slug: slugOf(), description: '' });
  expect(connect(2_003)).toBeUndefined();
});
