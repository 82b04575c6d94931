import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { KeptDyno } from '../../../agent/dynos/runtimes/keeper/kept-dyno.ts';
import { textOrEmpty } from '../../../agent/lib/files/text-or-empty.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

/** To the kernel, a process that spins and one that waits for a CPU are both runnable. */
const STARVED = 'until [ -e go ]; do :; done; printf . >&3';

async function launch(script: string) {
  const dir = await tempDir();
  const outPath = join(dir.path, 'out');
  execFileSync('mkfifo', [outPath]);
  const dyno = await KeptDyno.spawn(
    {
      dyno: 'web',
      labels: {},
      argv: ['/bin/sh', '-c', script],
      cwd: dir.path,
      env: {},
      uid: null,
      ownUid: null,
      secrets: '',
      stdio: { tag: 'log', outPath },
      containment: { tag: 'family' },
      port: null,
    },
    () => {},
  );
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(async () => {
    vi.useRealTimers();
    await dyno.kill();
    await dir[Symbol.asyncDispose]();
  });
  const isAsleep = () => textOrEmpty(`/proc/${dyno.record().pid}/stat`).includes('(sleep) S');
  return { started: dyno.started(), isAsleep, go: () => writeFileSync(join(dir.path, 'go'), '') };
}

test('a sandbox that waits for the CPU may take over 20 s to set up', async () => {
  const { started, go } = await launch(STARVED);
  vi.advanceTimersByTime(45_000);
  go();
  await expect(started).resolves.toBeUndefined();
});

test('a sandbox that stays busy fails in the end', async () => {
  const { started } = await launch(STARVED);
  vi.advanceTimersByTime(180_000);
  await expect(started).rejects.toThrow('it did not start within 180 s');
});

test('a sandbox that does nothing fails after 20 s', async () => {
  const { started, isAsleep } = await launch('exec /bin/sleep 600');
  while (!isAsleep()) await sleep(10);
  vi.advanceTimersByTime(20_000);
  await expect(started).rejects.toThrow('it did not start within 20 s');
});
