import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { NewFiles } from '../../../agent/data/volume-snapshots/new-files.ts';

/** Runs shell commands in a watched volume. Events are read after each. `inspect` runs among the saved files. */
function watch(
  phases: { before?: string[]; during?: string[]; after?: string[] },
  { inspect = 'grep -r . | sort', files = 100, folders = 100 } = {},
): { saved: string[]; gap: string | null } {
  const home = mkdtempSync(join(tmpdir(), 'kith-new-files-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const [source, dir] = [join(home, 'source'), join(home, 'work')];
  const sh = (script: string, cwd = source): string =>
    execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' });
  mkdirSync(join(source, 'old'), { recursive: true });
  sh('echo 0 >old/file');
  using watched = new NewFiles({ dir, sources: new Map([['v', source]]) }, () => undefined, {
    files,
    folders,
  });
  for (const phase of ['before', 'during', 'after'] as const) {
    watched.enter(phase);
    for (const script of phases[phase] ?? []) {
      sh(script);
      watched.readEvents();
    }
  }
  const saved = watched.save().flatMap(() => sh(inspect, join(dir, 'deleted-v')).trim().split('\n'));
  return { saved, gap: watched.gap };
}

test('saves the new files that existed during the databases and then lost their names', () => {
  expect(
    watch({
      before: ['echo 1 >early; echo 2 >old/moved; echo 3 >stays; : >grows', 'rm early'],
      during: ['mkdir -p a/b; echo 4 >a/b/deep; echo 5 >grows; echo 6 >brief', 'rm brief'],
      after: ['mv old/moved done; rm -r a grows old/file; echo 7 >late', 'rm late'],
    }),
  ).toEqual({ saved: ['a/b/deep:4', 'brief:6', 'grows:5', 'old/moved:2'], gap: null });
});

test('saves an upload that began before the watch, unless it stays', () => {
  const during = ['echo 1 >>old/file'];
  expect(watch({ during, after: ['mv old/file done'] }).saved).toEqual(['old/file:0', 'old/file:1']);
  expect(watch({ during, after: during }).saved).toEqual([]);
});

test('follows a renamed folder, also if it returns after the second reading', () => {
  const phases = { before: ['mv old new', 'echo 1 >new/more'], after: ['mv new away', 'mv away new'] };
  expect(watch(phases).saved).toEqual(['new/file:0', 'new/more:1']);
});

test('keeps modes and names that are not UTF-8', () => {
  const phases = { during: [`umask 027; mkdir a; echo 1 >"a/$(printf '\\377')"`], after: ['rm -r a'] };
  expect(watch(phases, { inspect: `stat -c %a a "a/$(printf '\\377')"` }).saved).toEqual(['750', '640']);
});

test('follows no link and opens no FIFO', () => {
  const during = ['mkdir ../out; echo 1 >../out/x; : >old/x; rm -r old; ln -s ../out old; mkfifo pipe'];
  expect(watch({ during, after: ['rm old pipe'] })).toEqual({ saved: [], gap: null });
});

test('keeps what fits its bounds, reports the rest, and closes all handles', () => {
  const phases = { during: ['echo 1 >a; echo 2 >old/b'], after: ['rm a old/b'] };
  expect(watch(phases, { folders: 1 })).toEqual({ saved: ['a:1'], gap: expect.stringContaining('folders') });
  const open = readdirSync('/proc/self/fd').length;
  expect(watch(phases, { files: 1 })).toEqual({ saved: ['old/b:2'], gap: expect.stringContaining('files') });
  expect(readdirSync('/proc/self/fd').length).toBeLessThanOrEqual(open);
});
