import { describe, expect, test } from 'vitest';
import type { PeerId } from '../../../src/ids.ts';
import type { Told } from '../../../src/ledger/notifications/notify-types.ts';
import { changesFor } from '../../../src/monitoring/notifications/changes.ts';
import { nextWatch, type Watch } from '../../../src/monitoring/notifications/watch.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import { bareApp } from '../../helpers/bare-app.ts';
import { emptyFold } from '../../../src/ledger/fold.ts';
import type { Message } from '../../../src/monitoring/notifications/alarm.ts';
import { alarmsIn, alarmsOf } from '../../../src/monitoring/problems/alarms.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { KINDS, problem } from '../../../src/monitoring/problems/problem.ts';
import { EXAMPLES } from '../problems/examples.ts';
import { sightOf } from '../problems/sights.ts';

function reported(id: string, message: string, more: Partial<Problem> = {}): Problem {
  const [what = '', ...causes] = message.split(': ');
  return {
    id,
    message,
    what,
    why: causes.join(': '),
    about: id,
    severity: 'warning',
    hint: 'Fix it',
    ...more,
  };
}

/** Returns a function that lets minutes pass, and gives the messages of that time. */
function channelOverTime() {
  const told = new Map<string, Told & { at: number }>();
  const channel = { id: 'c', url: new Uint8Array(), past: [], told };
  let watch: Watch = new Map();
  let now = 0;
  return (
    minutes: number,
    problems: Problem[] | null,
    { silent = [], others = [], app }: { silent?: string[]; others?: Problem[]; app?: App } = {},
  ) => {
    const sent: Message[] = [];
    for (const end = now + minutes * 60_000; now < end; now += 10_000) {
      const diagnosis = problems && { problems, silent: new Set(silent) };
      const channels = new Map([['c', channel]]);
      const sight = sightOf({ ...emptyFold().view, channels, apps: new Map(app && [[app.id, app]]) }, []);
      const watched = others.map(({ id, about }) => ({
        subject: `${KINDS.get(id)?.alarm?.topic}/${about}`,
        recovery: null,
      }));
      const alarms = app ? alarmsIn(sight, diagnosis) : alarmsOf(others, watched, diagnosis, channels);
      watch = nextWatch(watch, alarms, [channel], now);
      for (const { record, message } of changesFor(channel, watch, [])) {
        told.set(record.subject, { ...record.told, at: now });
        if (message !== null) sent.push(message);
      }
    }
    return sent;
  };
}

test('reports a lasting problem once although its cause changes, and then its end', () => {
  const pass = channelOverTime();
  const failing = (cause: string) => [
    reported('certificate_not_ordered', `No certificate for "a": ${cause}`),
  ];
  expect([...pass(1, failing('Busy')), ...pass(1, [])]).toEqual([]);
  expect(pass(3, failing('Refused'))).toMatchObject([
    { event: 'certificate.failed', title: 'No certificate for "a"', text: 'Refused. Fix it' },
  ]);
  expect(pass(60, failing('Order "7" failed'))).toEqual([]);
  expect(pass(60, [])).toMatchObject([{ event: 'certificate.ok', isProblem: false }]);
});

test('keeps an alarm open while its host is silent, or the sender has no diagnosis', () => {
  const pass = channelOverTime();
  expect(pass(3, [reported('runtime_down', 'No Docker', { host: 'ash' as PeerId })])).toHaveLength(1);
  expect([...pass(9, null), ...pass(9, [], { silent: ['ash'] })]).toEqual([]);
  expect(pass(1, [], { silent: ['birch'] })).toMatchObject([{ event: 'host.healthy' }]);
});

test('reports each failed release once, and promptly the one that goes live', () => {
  const pass = channelOverTime();
  const titles = (label: string, status: string, failure?: object | null, problems: Problem[] = []) => {
    const launches = failure === undefined ? [] : [{ isCanary: false, failure }];
    const release = { id: label, label, status, parents: [], slug: {}, launches } as unknown as Release;
    const app = { ...bareApp(), current: release.id, releases: new Map([[release.id, release]]) };
    return pass(failure === null ? 1 : 20, problems, { app }).map(({ title }) => title);
  };
  const crashing = [
    reported('dyno_crashing', 'web.1 crashes', { about: 'app-1/web', involves: { hosts: [], app: 'blog' } }),
  ];
  expect(titles('v2', 'failed')).toEqual(['Release v2 of "blog" failed']);
  expect(titles('v3', 'pending')).toEqual([]);
  expect(titles('v3', 'succeeded', { cause: 'crash', reason: 'A crash' }, crashing)).toEqual([
    'Release v3 of "blog" failed',
  ]);
  expect(titles('v4', 'succeeded', null)).toEqual(['Release v4 of "blog" is live']);
  expect(titles('v5', 'failed', undefined, crashing)).toEqual([
    'Release v5 of "blog" failed',
    'web.1 crashes',
  ]);
});

test('sends nothing for advice, and no end for a single event', () => {
  const pass = channelOverTime();
  const problems = [
    reported('no_sandbox', 'a'),
    reported('published_port_taken', 'b', { severity: 'info' }),
    reported('upgrade_failed', 'c'),
  ];
  expect([...pass(60, problems), ...pass(60, [])]).toMatchObject([{ event: 'upgrade.failed' }]);
});

test("an app that is down gets one message, with the cause but without a check's output", () => {
  const others = [problem('app_down', EXAMPLES.app_down)];
  const why = 'the command exited with status 1: hunter2';
  const failing = problem('health_check_failing', { ...EXAMPLES.health_check_failing, why });
  expect(channelOverTime()(60, [failing], { others })).toMatchObject([
    { event: 'app.down', text: `${failing.what}. The command exited with status 1. ${failing.hint}` },
  ]);
});

describe('errors whose cause was told', () => {
  const { page_broken: given } = EXAMPLES;
  const { change: _change, ...unchanged } = given.spell;
  const page = (spell = given.spell) =>
    problem('page_broken', { ...given, spell: { ...spell, isGrave: true } });
  const release = problem('release_suspect', EXAMPLES.release_suspect);
  const database = (users: string[]) => problem('database_down', { ...EXAMPLES.database_down, users });
  const alarming = (sent: Message[]) => sent.filter((each) => each.isProblem).map(({ event }) => event);

  test.each([
    ['a release', release],
    ['a database', database([given.app])],
  ])('get no second message after %s, unless they outlast it', (_, cause) => {
    const pass = channelOverTime();
    expect(alarming(pass(3, [], { others: [cause] }))).toHaveLength(1);
    expect(alarming(pass(20, [], { others: [cause, page()] }))).toEqual([]);
    expect(alarming(pass(3, [], { others: [page()] }))).toEqual([]);
    expect(alarming(pass(2, [], { others: [page()] }))).toEqual(['app.errors']);
  });

  test.each([
    ['an older release', release, page(unchanged)],
    ["another app's database", database(['other']), page()],
  ])('are not hidden by %s', (_, cause, effect) => {
    const pass = channelOverTime();
    pass(3, [], { others: [cause] });
    expect(alarming(pass(1, [], { others: [cause, effect] }))).toEqual(['app.errors']);
  });
});

test('hides the secrets in URLs, and keeps the hint after a long cause', () => {
  const [sent] = channelOverTime()(1, [
    reported('work_failing', `Failed: https://me:hunter2@a.example ${'x'.repeat(900)}`),
  ]);
  expect(sent?.text).toMatch(/Fix it$/);
  expect(sent?.text).not.toContain('hunter2');
});

test('keeps an alarm open through a change of wording', () => {
  const pass = channelOverTime();
  const host = 'ash' as PeerId;
  const today = { ...problem('store_damaged', { host }), host };
  expect(pass(3, [today])).toHaveLength(1);
  expect(pass(60, [{ ...today, what: 'Other "words"', message: 'Other "words"' }])).toEqual([]);
  expect(pass(1, [])).toMatchObject([{ event: 'host.healthy' }]);
});
