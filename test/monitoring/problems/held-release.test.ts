import { expect, test } from 'vitest';
import { describeFallback } from '../../../src/api/deploys/describe-fallback.ts';
import type { Hold } from '../../../src/ledger/outcomes/outcome-types.ts';
import { currentRelease } from '../../../src/ledger/releases/current-release.ts';
import { runningConfig } from '../../../src/ledger/traffic/addon-changes.ts';
import { apiLogLines } from '../../../src/monitoring/logs/api-lines.ts';
import { releaseProblems } from '../../../src/monitoring/problems/checks/work.ts';
import { appId, clusterWithApp, sealed, slugOf } from '../../ledger/builders.ts';

const app = appId(1);
const failure = { cause: 'crash', reason: 'It crashed' };

/** v3 is live, and v4 has no outcome yet. `judge` returns the log lines. */
function deployTwice() {
  const peer = clusterWithApp(1)[0]!;
  const judge = (stage: Hold['stage'] | 'live', round = 0) => {
    const launch =
      stage === 'live'
        ? { isCanary: false, failure: null }
        : { isCanary: false, failure, hold: { round, stage, type: 'web' } };
    const command = { type: 'release.outcome', app, release: peer.app().heads[0]!, launch } as const;
    peer.run(command);
    return apiLogLines(command, peer.view, [], 'kith');
  };
  peer.run({ type: 'release.deploy', app, slug: slugOf('good'), description: 'Good' });
  expect(judge('live')).toEqual([]);
  peer.run({ type: 'release.deploy', app, slug: slugOf('bad'), description: 'Bad' });
  return { peer, judge };
}

test('the log tells each step of a failed release once', () => {
  const { judge } = deployTwice();
  const held = ['Release v4 failed: It crashed', 'Release v3 still serves, and v4 is held back'];
  expect(judge('held')).toEqual(held);
  expect(judge('excused')).toEqual([]);
  expect(judge('trying', 1)).toEqual(['Trying release v4 again']);
  expect(judge('held', 1)).toEqual(held);
  expect(judge('ended', 1)).toEqual(['Kith has stopped trying release v4']);
  expect(judge('live')).toEqual(['Release v4 is live']);
});

test('a failed release stays one problem, which explains crashes only while it runs', () => {
  const { peer, judge } = deployTwice();
  const occasion = { id: peer.app().current, name: 'v4' };
  for (const [stage, round, text] of [
    ['held', 0, /v3 still serves.*may try v4 again/],
    ['trying', 1, /still trying v4/],
    ['ended', 1, /v3 still serves.*stopped trying/],
  ] as const) {
    judge(stage, round);
    expect(releaseProblems(peer.app())).toMatchObject([
      { occasion, message: expect.stringMatching(text), explainsNothing: stage !== 'trying' },
    ]);
  }
});

test("the release that serves gets a login that a provider replaced, but not a user's change that failed", () => {
  const { peer, judge } = deployTwice();
  peer.run({ type: 'config.patch', app, config: { OWN: sealed('1') } });
  peer.run(
    { type: 'config.patch', app, config: { COPY: sealed('1') } },
    { user: 'kith-redis@addons.heroku.com' },
  );
  judge('held');
  const running = () => [...runningConfig(peer.app(), currentRelease(peer.app())!).keys()];
  // The old code first gets a try with the new vars.
  expect(running()).toEqual(['OWN', 'COPY']);
  const launch = { isCanary: false, failure, hold: { round: 0, stage: 'held', type: 'web' } } as const;
  peer.run({ type: 'release.outcome', app, release: peer.app().current!, launch });
  expect(running()).toEqual(['COPY']);
});

test('with a volume, says why Kith does not go back, and offers the rollback with data', () => {
  const text = describeFallback({
    app: { name: 'blog' },
    label: 'v4',
    outcome: { state: 'failed', ...failure },
    fallback: { id: '', version: 3, label: 'v3', state: 'unsafe' },
  }).join();
  expect(text).toMatch(/may have changed the app's files.*kith rollback v3 --with-data -a blog/);
  expect(text).not.toContain('serves');
});
