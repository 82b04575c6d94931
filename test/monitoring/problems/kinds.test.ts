import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { examineService } from '../../../agent/peer/examination-calls.ts';
import { RECOVERIES } from '../../../src/monitoring/problems/alarm-rules.ts';
import { alarmsOf } from '../../../src/monitoring/problems/alarms.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { KINDS, problem, type ProblemId } from '../../../src/monitoring/problems/problem.ts';
import { EXAMPLES } from './examples.ts';

const ROOT = `${import.meta.dirname}/../../..`;
const read = (path: string): string => readFileSync(`${ROOT}/${path}`, 'utf8');
const ALL = Object.entries(EXAMPLES).map(([id, given]) => problem(id as ProblemId, given as never));

test('every kind is declared once, and has an example', () => {
  const declared = globSync('src/monitoring/problems/kinds/*.ts', { cwd: ROOT })
    .map(read)
    .join()
    .match(/\w+(?=: \{\s+subject:)/g);
  expect(declared?.sort()).toEqual(Object.keys(EXAMPLES).sort());
});

test('a database that is full is not called down', () => {
  const { what } = problem('database_down', { ...EXAMPLES.database_down, fault: 'memory_full' });
  expect(what).toBe('The Redis server is full, which affects "shop"');
});

// After a change of wording, update the file with `vitest -u`.
test('every example reads as recorded', async () => {
  const text = ALL.map(
    ({ id, severity, message, hint, remedy }) =>
      `${id} (${severity})\n  ${message}\n  ${hint}\n${remedy ? `  ${JSON.stringify(remedy)}\n` : ''}`,
  ).join('');
  expect(text).not.toMatch(/undefined|null|NaN|\[object/);
  await expect(text).toMatchFileSnapshot('texts.txt');
});

// Only add lines to this file. Running clusters would end a changed alarm, and send it again.
test('every alarm keeps its event and identity', async () => {
  const lines = ALL.flatMap(({ id, about }) => {
    const rule = KINDS.get(id)?.alarm;
    return rule === undefined ? [] : `${id} ${rule.event} ${rule.topic ?? 'alarm'}/${about}\n`;
  });
  await expect(lines.join('')).toMatchFileSnapshot('identities.txt');
});

test("a self-check's problem makes the same alarm on the peer that receives it", () => {
  const alarms = (problems: readonly Problem[]) =>
    alarmsOf([], [], { problems, silent: new Set() }, new Map());
  for (const each of ALL)
    expect(alarms(examineService.reply.parse({ time: 0, problems: [each] }).problems)).toEqual(
      alarms([each]),
    );
});

test('no kind explains itself, even through others', () => {
  const visit = (id: string, path: readonly string[]): void => {
    expect(path).not.toContain(id);
    for (const cause of KINDS.get(id)?.explainedBy ?? []) visit(cause, [...path, id]);
  };
  for (const id of KINDS.keys()) visit(id, []);
});

test("the manual's table has every kind that doctor lists, with its severity and event", () => {
  const rows = read('docs/reference/problems.md').matchAll(
    /^\| `(\w+)` \| (\w+) \|.+\| (?:`([\w.]+)` )?\|$/gm,
  );
  const expected = ALL.filter(({ isUnlisted }) => isUnlisted !== true).map(({ id }) => {
    const { severity, alarm } = KINDS.get(id)!;
    return [id, severity, alarm?.holdMs === Infinity ? undefined : alarm?.event].join(' ');
  });
  expect([...rows].map((row) => row.slice(1).join(' ')).sort()).toEqual(expected.sort());
});

test('the manual names every event', () => {
  const manual = read('docs/reference/problems.md');
  const events = Object.entries(RECOVERIES).flat();
  expect(events.filter((event) => event !== null && !manual.includes(`\`${event}\``))).toEqual([]);
});

test.each([
  [null, 'may have writes'],
  [0, 'lacks no writes, judging by the times of the files, which can miss a change'],
  [5_000, 'has 5s of writes'],
])('a kept copy with %s ms of later writes stays a warning', (lostMs, text) => {
  const given = { host: 'ash', id: 'k', path: '/k', app: 'blog', database: null, lostMs };
  expect(problem('volume_copy_kept', given)).toMatchObject({
    severity: 'warning',
    message: expect.stringContaining(text),
  });
});
