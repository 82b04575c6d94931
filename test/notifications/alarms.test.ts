import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Problem } from '../../src/examination.ts';
import type { PeerId } from '../../src/ids.ts';
import type { Told } from '../../src/ledger/notifications/notify-types.ts';
import { ALARM_RULES, RECOVERIES } from '../../src/notifications/alarm-rules.ts';
import { withAlarms } from '../../src/notifications/alarms.ts';
import { changesFor } from '../../src/notifications/changes.ts';
import { bad, type Finding, type Message } from '../../src/notifications/finding.ts';
import { nextWatch, type Watch } from '../../src/notifications/watch.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { Release } from '../../src/ledger/releases/release-types.ts';
import { releaseFindings } from '../../src/peer/outcomes/release-findings.ts';
import { bareApp } from '../helpers/bare-app.ts';

const ROOT = `${import.meta.dirname}/../..`;

function problem(id: string, message: string, more: Partial<Problem> = {}): Problem {
  return { id, message, severity: 'warning', hint: 'Fix it', ...more };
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
    { silent = [], others = [], app }: { silent?: string[]; others?: Finding[]; app?: App } = {},
  ) => {
    const sent: Message[] = [];
    for (const end = now + minutes * 60_000; now < end; now += 10_000) {
      const diagnosis = problems && { problems, silent: new Set(silent) };
      const channels = new Map([['c', channel]]);
      const watched = app === undefined ? others : releaseFindings(app, channels);
      watch = nextWatch(watch, withAlarms(watched, diagnosis, channels), [channel], now);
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
  const failing = (cause: string) => [problem('certificate_not_ordered', `No certificate for "a": ${cause}`)];
  expect([...pass(1, failing('Busy')), ...pass(1, [])]).toEqual([]);
  expect(pass(3, failing('Refused'))).toMatchObject([
    { event: 'certificate.failed', title: 'No certificate for "a"', text: 'Refused. Fix it' },
  ]);
  expect(pass(60, failing('Order "7" failed'))).toEqual([]);
  expect(pass(60, [])).toMatchObject([{ event: 'certificate.ok', isProblem: false }]);
});

test('keeps an alarm open while its host is silent, or the sender has no diagnosis', () => {
  const pass = channelOverTime();
  expect(pass(3, [problem('runtime_down', 'No Docker', { host: 'ash' as PeerId })])).toHaveLength(1);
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
  const crashing = [problem('dyno_crashing', 'web.1 crashes', { about: 'app-1/web' })];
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
    problem('no_sandbox', 'a'),
    problem('published_port_taken', 'b', { severity: 'info' }),
    problem('upgrade_failed', 'c'),
  ];
  expect([...pass(60, problems), ...pass(60, [])]).toMatchObject([{ event: 'upgrade.failed' }]);
});

test("an app that is down gets one message, with the cause but without a check's output", () => {
  const others = [bad('app/1/web', 0, { event: 'app.down', title: 'Down', text: '' })];
  const failing = problem('health_check_failing', 'web.1 fails: the command exited with status 1: hunter2', {
    about: '1/web',
  });
  expect(channelOverTime()(60, [failing], { others })).toMatchObject([
    { event: 'app.down', text: 'web.1 fails. The command exited with status 1. Fix it' },
  ]);
});

test('hides the secrets in URLs, and keeps the hint after a long cause', () => {
  const [sent] = channelOverTime()(1, [
    problem('work_failing', `Failed: https://me:hunter2@a.example ${'x'.repeat(900)}`),
  ]);
  expect(sent?.text).toMatch(/Fix it$/);
  expect(sent?.text).not.toContain('hunter2');
});

test('every rule names a problem that exists, and every event is documented', () => {
  const code = globSync(`${ROOT}/{src,agent}/**/*.ts`)
    .map((file) => readFileSync(file, 'utf8'))
    .join();
  expect(Object.keys(ALARM_RULES).filter((id) => !code.includes(`'${id}'`))).toEqual([]);
  const manual = readFileSync(`${ROOT}/docs/monitoring.md`, 'utf8');
  expect(
    Object.entries(RECOVERIES)
      .flat()
      .filter((event) => event !== null && !manual.includes(`\`${event}\``)),
  ).toEqual([]);
});
