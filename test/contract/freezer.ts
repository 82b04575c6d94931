import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { chmod, mkdir } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LeaseFiles } from '../../agent/peer/lease-files.ts';
import type { DynoId } from '../../src/ids.ts';
import type { DynoSpec, Runtime } from '../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import { Recorder } from '../dynos/runtimes/recorder.ts';
import { makeSlug } from '../dynos/runtimes/slug.ts';
import type { RuntimeMaker } from './runtime.ts';

const LONG_MS = 60_000;

/** Counts in a file, through a memory map. */
export const COUNTER = `
import itertools, mmap, os, sys, time
fd = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
os.ftruncate(fd, 8)
memory = mmap.mmap(fd, 8)
for count in itertools.count():
    memory[:] = b'%08d' % count
    time.sleep(0.005)
`;

export async function untilCounting(file: string): Promise<void> {
  const before = await eventually(() => existsSync(file) && /\d+/.exec(readFileSync(file, 'utf8'))?.[0], {
    withinMs: 60_000,
  });
  await eventually(() => readFileSync(file, 'utf8') !== before, { withinMs: 60_000 });
}

export async function expectStill(...files: string[]): Promise<void> {
  const read = () => files.map((file) => readFileSync(file, 'utf8'));
  const before = read();
  await sleep(50);
  expect(read()).toEqual(before);
}

export function freezerContract(name: string, makeRuntime: RuntimeMaker): void {
  describe(`freezer: ${name}`, () => {
    const owned = new AsyncDisposableStack();
    const dyno = randomUUID() as DynoId;
    let [dir, folder] = ['', ''];
    let runtime: Runtime;
    let slug: SlugFiles;
    let leases: LeaseFiles;
    const at = (file: string) => join(folder, file);
    const counter = (file: string, more: Partial<DynoSpec> = {}) =>
      dynoSpec(slug, `python3 count.py data/${file}`, {
        volumes: [{ source: folder, path: '/app/data' }],
        ...more,
      });

    beforeAll(async () => {
      dir = owned.use(await tempDir()).path;
      folder = join(dir, 'volume');
      await Promise.all([mkdir(folder), chmod(dir, 0o755)]);
      slug = await makeSlug(dir, { 'count.py': COUNTER });
      leases = new LeaseFiles(join(dir, 'leases'));
      runtime = await makeRuntime(dir);
      owned.defer(() => runtime.shutdown());
      leases.extend(dyno, (uptime() + 600) * 1_000);
      await runtime.start(counter('main', { dyno, leaseFile: leases.path(dyno) }));
      await untilCounting(at('main'));
    });
    afterAll(() => owned.disposeAsync());

    test('names mapped files, and leaves the dynos of other volumes alone', async () => {
      expect(await runtime.freezer.mapped([folder])).toContain(statSync(at('main'), { bigint: true }).ino);
      expect(await runtime.freezer.opened([folder])).toContain(statSync(at('main'), { bigint: true }).ino);
      await using other = await runtime.freezer.freeze([`${folder}-2`], LONG_MS);
      expect(other.mapped.size).toBe(0);
      await untilCounting(at('main'));
    });

    test('pauses a job in a terminal, and its shell does not notice', async () => {
      const tty = { columns: 80, rows: 24, term: 'dumb' };
      const { stdio } = await runtime.exec(dyno, { command: 'bash --norc -i', env: {}, tty });
      const output = text(stdio);
      stdio.write('python3 count.py data/job; echo "ended with $?"; exit\n');
      await untilCounting(at('job'));
      await using freeze = await runtime.freezer.freeze([folder], LONG_MS);
      expect(freeze.mapped).toContain(statSync(at('job'), { bigint: true }).ino);
      await expectStill(at('main'), at('job'));
      expect(await runtime.stats(dyno)).not.toBeNull();
      expect(await freeze.thaw()).toBe(true);
      await untilCounting(at('job'));
      // Ctrl-\ sends SIGQUIT to the job in the foreground.
      stdio.write('\u001c');
      expect(await output).toContain('ended with 131');
    });

    test('starts and commands wait, until the limit ends the freeze', async () => {
      const freeze = await runtime.freezer.freeze([folder], 700);
      const starting = runtime.start(counter('second'));
      const entering = runtime.exec(dyno, { command: 'echo in', env: {}, tty: null });
      await Promise.race([starting, entering]);
      expect(await freeze.thaw()).toBe(false);
      expect(await text((await entering).stdio)).toBe('in\n');
      await starting;
      await untilCounting(at('second'));
    });

    test('the next agent thaws leftovers, and freezes the dynos that it adopts', async () => {
      const left = await runtime.freezer.freeze([folder], LONG_MS);
      await runtime[Symbol.asyncDispose]();
      runtime = await makeRuntime(dir);
      await runtime.list(() => 0);
      await untilCounting(at('main'));
      expect(await left.thaw()).toBe(false);
      await using freeze = await runtime.freezer.freeze([folder], LONG_MS);
      await expectStill(at('main'));
      expect(await freeze.thaw()).toBe(true);
    });

    test('a dyno dies if its lease ends while it is frozen', async () => {
      const events = new Recorder(runtime);
      // Under the freezer of cgroup v1, a killed process exits only when it is thawed.
      owned.use(await runtime.freezer.freeze([folder], runtime.kind === 'docker' ? 700 : LONG_MS));
      leases.extend(dyno, uptime() * 1_000);
      expect((await events.exited(dyno)).status).toBe(137);
    });
  });
}
