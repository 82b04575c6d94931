import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import { HostSetbacks } from '../../../agent/monitoring/notifications/host-setbacks.ts';
import { examineAll, serveExaminations } from '../../../agent/peer/examination-calls.ts';
import { NO_DEADLINE, run } from '../../../outside/run.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { emptyFold } from '../../../src/ledger/fold.ts';
import { TOLD_CHARS_MAX } from '../../../src/ledger/notifications/notify-bodies.ts';
import { NoRoom } from '../../../src/lib/limits/no-room.ts';
import { MemoryMesh } from '../../hosts/blobs/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { withHint } from '../../../src/monitoring/problems/alarms.ts';
import { workProblem } from '../../../src/monitoring/problems/checks/failing-work.ts';

const log = pino({ level: 'silent' });
const STACK = { kind: 'stack', key: '' } as const;

function messages(setbacks: HostSetbacks, duties: Duty[] = []): string[] {
  return setbacks.problems(emptyFold().view, 'ash', duties).map(({ message }) => message);
}

test('reports a task that fails once, without the text of an unexpected error', async () => {
  await using dir = await tempDir();
  let minutes = 0;
  const setbacks = new HostSetbacks(join(dir.path, 'file'), log, () => minutes * 60_000);
  const tasks = new Tasks(log, setbacks);
  tasks.run('sweep', () => Promise.reject(new Error('hunter2')));
  await tasks.settled();
  expect(messages(setbacks)).toEqual([]);
  for (minutes of [5, 1_000])
    expect(messages(setbacks).join()).toMatch(/"sweep": An unexpected error, which is in the agent's log$/);
  tasks.run('sweep', () => Promise.resolve());
  await tasks.settled();
  expect(messages(setbacks)).toEqual([]);
});

test('all work that waits for room is one problem at once, also after a restart', async () => {
  await using dir = await tempDir();
  const start = () => new HostSetbacks(join(dir.path, 'file'), log, () => 0);
  const lack = (action: string, mib: number) =>
    new NoRoom({ action, dir: '/docker', bytes: mib * 2 ** 20, isChore: true }, 1_024, 0);
  const [before, slug] = [start(), { kind: 'task', key: 'prepare' } as const];
  before.failed(slug, lack('unpack a slug', 10));
  before.failed(STACK, lack('unpack the stack', 900));
  await before.saved();
  const after = start();
  for (const each of [before, after])
    expect(messages(each)).toEqual([
      expect.stringContaining('unpack the stack: it needs 1924 MiB in "/docker"'),
    ]);
  for (const work of [slug, STACK]) after.succeeded(work);
  expect(messages(after)).toEqual([]);
  await after.saved();
});

test('drops a saved failure whose work the new agent never tries', async () => {
  await using dir = await tempDir();
  let hours = 0;
  const start = () => new HostSetbacks(join(dir.path, 'file'), log, () => hours * 3_600_000);
  const before = start();
  for (const key of ['gone', 'due']) before.failed({ kind: 'task', key }, 'No room', true);
  await before.saved();
  const setbacks = start();
  setbacks.failed({ kind: 'task', key: 'due' }, 'No room');
  hours = 100;
  expect(messages(setbacks)).toEqual(['Host "ash" cannot finish the task "due": No room']);
});

test('remembers a lasting failure across restarts, until the work succeeds', async () => {
  await using dir = await tempDir();
  const start = () => new HostSetbacks(join(dir.path, 'file'), log);
  const first = start();
  first.failed(STACK, 'https://a.example/hunter2 is down', true);
  await first.saved();
  expect(messages(start())).toEqual(['Host "ash" cannot install the stack: https://a.example is down']);
  const second = start();
  second.succeeded(STACK);
  await second.saved();
  expect(messages(start())).toEqual([]);
});

test('reports a duty only while this peer has it', async () => {
  await using dir = await tempDir();
  const setbacks = new HostSetbacks(join(dir.path, 'file'), log);
  const duty = { kind: 'promotion', key: 'promotion/1' } as const;
  setbacks.failed(duty, 'No slug', true);
  expect(messages(setbacks, [duty])).toHaveLength(1);
  expect(messages(setbacks)).toEqual([]);
});

test("keeps one alarm for an app's image when its settings change", () => {
  const about = (key: string) => workProblem(emptyFold().view, 'ash', { kind: 'image', key }, '')?.about;
  expect(about('image/blog/1')).toBe(about('image/blog/2'));
  expect(about('image/blog/1')).not.toBe(about('image/shop/1'));
});

test('the doctor gets the failing work of a host whose full check does not answer', async () => {
  const mesh = new MemoryMesh();
  const [ash, birch] = [mesh.peer('ash'), mesh.peer('birch')];
  const problems = [
    { id: 'work_failing', severity: 'warning', what: 'No luck', message: 'No luck', hint: '' },
  ] as const;
  serveExaminations(birch, async ({ isRoutine }) => {
    if (isRoutine === true) return problems;
    throw new PlatformError('timeout', 'Too slow');
  });
  expect(await examineAll(ash, [birch.self], async () => [])).toMatchObject([{}, { problems }]);
});

test('keeps the hint of an alarm whose cause is too long', () => {
  const text = withHint('x'.repeat(2 * TOLD_CHARS_MAX), 'See `kith backups`');
  expect(text).toHaveLength(TOLD_CHARS_MAX);
  expect(text).toMatch(/x\. See `kith backups`$/);
});

test.for([
  ['LC_ALL=C rm hunter2', 'No such file or directory'],
  ['echo hunter2 >&2; exit 3', 'exit status 3'],
  ['echo hunter2 >&2; kill $$', 'it was killed'],
] as const)('names why `%s` failed, without its output', async ([script, cause]) => {
  await using dir = await tempDir();
  const setbacks = new HostSetbacks(join(dir.path, 'file'), log);
  await run('sh', ['-c', script], { ...NO_DEADLINE, cwd: dir.path }).catch((error: unknown) =>
    setbacks.failed(STACK, error, true),
  );
  expect(messages(setbacks)).toEqual([
    `Host "ash" cannot install the stack: sh failed: ${cause}. The agent's log has the details`,
  ]);
});
