import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { Child, NO_DEADLINE, run, streamOutput, type RunOptions } from '../../../outside/run.ts';

const sh = (script: string, options: Partial<RunOptions> = {}): Promise<string> =>
  run('sh', ['-c', script], { ...NO_DEADLINE, ...options });

async function expectGone(pid: number): Promise<void> {
  const state = (): Promise<string> => readFile(`/proc/${pid}/stat`, 'utf8').catch(() => 'gone');
  await expect.poll(state, { timeout: 60_000 }).toMatch(/^gone|\) Z/);
}

test('passes input, folder and environment, and returns the output', async () => {
  const env = { PATH: process.env['PATH'], WORD: 'b' };
  expect(await sh('cat; echo $WORD; pwd', { input: 'ä', cwd: '/', env })).toBe('äb\n/\n');
  expect(await sh('cat', { input: Readable.from(['a', 'b']) })).toBe('ab');
  expect(await sh('cat')).toBe('');
});

test('reports the status and stderr of a program that leaves its input unread', async () => {
  await expect(sh('echo no >&2; exit 3', { input: 'x'.repeat(2 ** 20) })).rejects.toMatchObject({
    tag: 'failed',
    status: 3,
    stderr: 'no',
    message: 'sh failed: no',
  });
  await expect(sh('kill $$')).rejects.toThrow('sh failed: it was killed by SIGTERM');
});

test('fails if the input fails', async () => {
  const input = new Readable({ read: () => void input.destroy(new Error('bad sector')) });
  await expect(run('cat', [], { ...NO_DEADLINE, input })).rejects.toThrow('bad sector');
});

test('says why a program cannot start', async () => {
  await expect(run('/absent/tar', [], NO_DEADLINE)).rejects.toThrow('tar failed: it is not installed');
  await expect(run('/dev/null', [], NO_DEADLINE)).rejects.toThrow('it is not executable');
  await expect(sh('true', { cwd: '/absent' })).rejects.toThrow('cannot enter the folder "/absent"');
});

test('keeps arguments and passwords of URLs out of errors', async () => {
  const ends = await Promise.allSettled([
    run('/absent/tar', ['hunter2'], NO_DEADLINE),
    sh('false hunter2'),
    sh('hunter2\0'),
    sh('echo https://me:hunter2@example.test/ >&2; false'),
  ]);
  expect(ends.filter(({ status }) => status === 'rejected')).toHaveLength(4);
  expect(inspect(ends, { depth: null })).not.toContain('hunter2');
});

test('bounds stdout, and keeps both ends of stderr', async () => {
  await expect(sh('exec yes', { bytesMax: 100 })).rejects.toMatchObject({ tag: 'too-much-output' });
  await expect(sh('seq 50000 >&2; false')).rejects.toMatchObject({
    stderr: expect.stringMatching(/^1\n2\n.{1,8000}50000$/s),
  });
});

test.for([{ withinMs: 20 }, { idleMs: 20 }])('kills a process that does nothing: %o', async (limit) => {
  const child = new Child('sleep', ['600'], limit);
  await expect(child.ended).rejects.toMatchObject({ tag: 'timeout', status: null });
  expect(child.process.signalCode).toBe('SIGKILL');
});

test('a signal kills the whole group, and rejects with its reason', async () => {
  const stop = new AbortController();
  const child = new Child('sh', ['-c', 'sleep 600 & echo $!; wait'], { signal: stop.signal, isGroup: true });
  const [pid] = await once(child.stdout, 'data');
  stop.abort(new Error('enough'));
  await expect(child.ended).rejects.toThrow('enough');
  await expect(sh('true', { signal: stop.signal })).rejects.toThrow('enough');
  await expectGone(Number(pid));
});

test('a late reader gets all output, although a grandchild holds the pipes', async () => {
  const child = new Child('sh', ['-c', 'sleep 600 & echo $! >&2; head -c 150000 /dev/zero'], NO_DEADLINE);
  await child.ended;
  process.kill(Number.parseInt(child.stderr, 10));
  expect(await buffer(child.stdout)).toHaveLength(150_000);
});

test('a stream fails with its program, and kills it if the reader leaves', async () => {
  await expect(text(streamOutput('sh', ['-c', 'echo a; exit 2'], NO_DEADLINE))).rejects.toThrow('status 2');
  const output = streamOutput('sh', ['-c', 'echo $$; exec sleep 600'], NO_DEADLINE);
  const { value: pid } = await output.next();
  await output.return(undefined);
  await expectGone(Number(pid));
});
