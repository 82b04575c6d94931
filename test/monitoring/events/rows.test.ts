import { expect, test } from 'vitest';
import { listEvents, type EventFilter } from '../../../src/api/events/list-events.ts';
import { troublesOf } from '../../../src/api/events/troubles-of.ts';
import type { UnrecordedOutages } from '../../../src/interfaces/outages.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { NO_TIMELINE } from '../../../src/ledger/events/fold-timeline.ts';
import type { Entry } from '../../../src/ledger/events/event-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import {
  addLogDrain,
  appId,
  cluster,
  createApp,
  NOON,
  setConfig,
  slugOf,
  sync,
  type TestPeer,
} from '../../ledger/builders.ts';

const [ADA, BO, MINUTE] = ['ada@example.com', 'bo@example.com', 60_000];

function rows(view: View, filter: Partial<EventFilter> = {}, away: UnrecordedOutages['away'] = []) {
  return listEvents(
    view,
    { away, reports: [] },
    { user: ADA, role: 'admin' },
    { limit: 99, isFolded: true, ...filter },
    NOON,
  );
}

const messages = (view: View) => rows(view, { app: appId(1) }).map(({ message }) => message);

function pull(version: string): Command {
  const origin = { image: 'blog:latest', digest: version, commands: {}, version };
  return {
    type: 'release.deploy',
    app: appId(1),
    slug: { ...slugOf(version), origin },
    description: 'Deploy',
  };
}

function installed(): [TestPeer, TestPeer] {
  const [a, b] = cluster(2) as [TestPeer, TestPeer];
  for (const command of [createApp(), setConfig({ A: '1' }), pull('1.0')]) a.run(command, { act: 'install' });
  sync(a, b);
  return [a, b];
}

/** A timeline of the app `blog`, with the minute of each entry. */
function story({ view }: TestPeer, ...told: [number, string, Partial<Entry>?][]): View {
  const change = told.map(([minute, id, rest]): Entry => ({
    id,
    words: [id],
    hlc: { ms: NOON + minute * MINUTE, n: 0 },
    type: 'change',
    app: appId(1),
    user: null,
    ...rest,
  }));
  return { ...view, timeline: { ...NO_TIMELINE, change } };
}

test('every peer tells each act once, with the versions', () => {
  const [a, b] = installed();
  b.run(addLogDrain(1, 'logs'), { act: 'install' });
  b.run(pull('1.1'), { act: 'deploy' });
  b.run({ type: 'app.destroy', app: appId(1) }, { act: 'destroy' });
  sync(a, b);
  expect(messages(a.view)).toEqual(['Destroyed blog', 'Deployed blog from 1.0 to 1.1', 'Installed blog 1.0']);
  expect(rows(a.view)).toEqual(rows(b.view));
});

test('the rows hold every flat event once, and a limit never splits one', () => {
  const [a] = installed();
  a.run(pull('1.1'), { act: 'deploy' });
  a.run(addLogDrain(1, 'logs'), { act: 'install' });
  const all = rows(a.view);
  const flat = rows(a.view, { isFolded: false });
  expect(
    all
      .flatMap((row) => row.steps ?? row)
      .map(({ id }) => id)
      .sort(),
  ).toEqual(flat.map(({ id }) => id).sort());
  for (const limit of [1, 2, 3]) expect(rows(a.view, { limit })).toEqual(all.slice(0, limit));
});

test("an act's id takes in neither another user's change nor one of the cluster", () => {
  const [a] = installed();
  a.run(addLogDrain(1, 'logs'), { act: 'install', user: BO });
  a.run({ type: 'user.set', user: BO, role: 'admin' }, { act: 'install' });
  expect(rows(a.view, { limit: 3 })).toMatchObject([
    { message: `Gave ${BO} the role admin` },
    { message: 'Added a log drain', user: BO },
    { message: 'Installed blog 1.0', user: ADA },
  ]);
});

test('a failed step stays in sight', () => {
  const [a] = installed();
  const launch = { isCanary: false, failure: { cause: 'crash', reason: 'It crashed' } } as const;
  a.run({ type: 'release.outcome', app: appId(1), release: a.app().current ?? expect.unreachable(), launch });
  const [row = expect.unreachable()] = rows(a.view);
  expect(row).toMatchObject({ level: 'error', message: 'Failed to install blog 1.0' });
  expect(troublesOf(row)).toMatchObject([{ message: expect.stringContaining('It crashed') }]);
});

test('an automatic update is one row without a user, and is not done before it is kept', () => {
  const [a] = installed();
  const trial = { request: 'update-1', from: a.app().current, backups: [], notes: [] };
  const record = (state: string) => {
    const body = { kind: 'image.trial', app: appId(1), trial: { ...trial, state } };
    a.write(body);
  };
  record('watching');
  a.run(pull('1.1'), { request: trial.request });
  expect(messages(a.view)).toEqual([
    'Began to update blog automatically from 1.0 to 1.1',
    'Installed blog 1.0',
  ]);
  record('kept');
  expect(rows(a.view)[0]).toMatchObject({
    message: 'Updated blog automatically from 1.0 to 1.1',
    user: null,
  });
});

test("a job of many hours takes in Kith's steps, but nothing else that happens meanwhile", () => {
  const update = { user: ADA, deed: 'update', jobs: ['point'] } as const;
  const backup = { type: 'backup', level: 'good' } as const;
  const view = story(
    installed()[0],
    [0, 'began', { ...update, act: 'a', isOpen: true }],
    [100, 'saved', backup],
    [101, 'by Bo', { user: BO }],
    [102, 'by Ada', { user: ADA, act: 'b' }],
    [103, 'failure', { level: 'error' }],
    [300, 'ended', update],
    [400, 'nightly', backup],
    [401, 'tested', backup],
  );
  expect(messages(view)).toEqual([
    '2 backups or test restores succeeded',
    'failure',
    'by Ada',
    'by Bo',
    'Updated blog',
  ]);
});

test('an outage holds the failovers away from its host, and shows their losses', () => {
  const [a, b] = installed();
  const failover = { type: 'failover', level: 'warning', away: b.id } as const;
  const view = story(
    a,
    [-60, 'earlier', failover],
    [-5, 'lacks writes', failover],
    [-4, 'elsewhere', { ...failover, away: a.id }],
  );
  const [outage = expect.unreachable(), ...others] = rows(view, { type: 'failover' }, [
    { host: b.id, since: NOON - 10 * MINUTE },
  ]);
  expect(troublesOf(outage)).toMatchObject([{ message: 'lacks writes' }]);
  expect(others).toMatchObject([{ message: 'elsewhere' }, { message: 'earlier' }]);
});

test("a project's row names only the apps that the reader may see", () => {
  const [a] = installed();
  a.run(createApp(2, 'shop'), { user: BO });
  const view = story(a, [0, 'done', { deed: 'update', apps: [appId(1), appId(2)] }]);
  const seen = listEvents(
    view,
    { away: [], reports: [] },
    { user: BO, role: 'collaborator' },
    { limit: 9, isFolded: true },
    NOON,
  );
  expect(seen).toMatchObject([{ message: 'Updated shop' }]);
  expect(JSON.stringify(seen)).not.toContain('blog');
});

test('a rollback and its undo read differently', () => {
  const view = story(
    installed()[0],
    [0, 'back', { deed: 'return', jobs: ['b'], point: 'a' }],
    [1, 'forth', { deed: 'return', jobs: ['c'], point: 'b' }],
  );
  expect(messages({ ...view, timeline: { ...NO_TIMELINE, update: view.timeline.change } })).toEqual([
    'Undid a rollback of blog with its data',
    'Rolled back blog with its data',
  ]);
});
