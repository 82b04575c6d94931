import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Changes } from '../../../agent/lib/waiting/changes.ts';
import { mayRemove } from '../../../agent/deploys/release-phase/may-remove.ts';
import { app, APP_ID } from '../../api/resources/builders.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';
import { openStage, release as RELEASE } from '../../dynos/one-offs/played-runtime.ts';

/** A release command has exited, and its result is not yet in the ledger. */
function exitedCommand() {
  const [changes, end, release] = [new Changes(), new AbortController(), { status: 'pending' }];
  const view = () => ({ apps: new Map([['blog', { releases: new Map([['v1', release]]) }]]) }) as never;
  const loop = { drained: Promise.resolve() };
  const fact = { name: 'release.1', app: 'blog', release: 'v1' } as never;
  return {
    end,
    answer: mayRemove({ view, when: changes.when, loop, closing: end.signal }, fact),
    record: (write: Promise<void>) => {
      [release.status, loop.drained] = ['succeeded', write];
      changes.announce();
    },
  };
}

test("a release command's dyno stays until its result is stored", async () => {
  const [disk, { answer, record }] = [new WatchedDisk(), exitedCommand()];
  const steps = await disk.steps(async () => {
    record(disk.syncElsewhere('result'));
    if (await answer) disk.note('remove');
  });
  expect(steps).toEqual(['sync result', 'remove']);
});

test('the dyno stays if the agent closes before the result is recorded', async () => {
  const { answer, end } = exitedCommand();
  end.abort();
  expect(await answer).toBe(false);
});

test('the dyno stays if the agent closes while the result waits for the disk', async () => {
  const { answer, end, record } = exitedCommand();
  record(new WatchedDisk().syncElsewhere('an earlier write').then(() => end.abort()));
  expect(await answer).toBe(false);
});

test.for([true, false])('the runtime removes an exited dyno only after consent: %s', async (isAllowed) => {
  const consent = Promise.withResolvers<boolean>();
  const stage = openStage(() => consent.promise);
  using oneOffs = stage.oneOffs;
  const request = { app: APP_ID, command: 'migrate', env: {}, size: null, attach: null };
  const { dyno } = await oneOffs.start(app(), RELEASE, request, 'Basic');
  stage.runtime.exit(dyno, 0);
  await turn();
  expect(stage.runtime.removed).toEqual([]);
  consent.resolve(isAllowed);
  await turn();
  expect(stage.runtime.removed).toEqual(isAllowed ? [dyno] : []);
});
