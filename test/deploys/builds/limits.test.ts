import { readdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { BuildTimer } from '../../../agent/deploys/builds/build-timer.ts';
import { openBuildPeer } from './build-peer.ts';

test('collection removes only the caches of apps that were not built for a month', async () => {
  await using peer = await openBuildPeer();
  const [used, idle] = [peer.localPeer.createApp('used'), peer.localPeer.createApp('idle')];
  for (const app of [used, idle]) await peer.build(app, { Procfile: 'web: echo x' });
  const root = join(peer.dir, 'build-cache');
  const before = await readdir(root);
  expect(before).toContain(idle.id);
  for (const name of before) await utimes(join(root, name), 0, 0);
  await peer.build(used, { Procfile: 'web: echo x' });
  await peer.builds.collect();
  expect(await readdir(root)).toEqual(before.filter((name) => !name.endsWith(idle.id)));
});

test.each([
  [14, 'the build took longer than 120 minutes'],
  [16, 'the build printed nothing for 15 minutes'],
])('stops a build that prints every %i minutes: %s', (minutes, reason) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  using timer = new BuildTimer();
  for (let n = 0; n < 10; n += 1) {
    vi.advanceTimersByTime(minutes * 60_000);
    timer.noteProgress();
  }
  expect(timer.signal.reason).toBe(reason);
});

test('discards a build cache that has changed since the last build', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  const cache = join(peer.dir, 'build-cache', app.id);
  await peer.build(app, { Procfile: 'web: echo x' });
  await writeFile(join(cache, 'torn'), '');
  await peer.build(app, { Procfile: 'web: echo x' });
  expect(await readdir(cache)).not.toContain('torn');
});

test('refuses a huge settings file only if the build needs it', async () => {
  await using peer = await openBuildPeer();
  const huge = 'a=b\n'.repeat(1_100_000);
  const java = await peer.build(peer.localPeer.createApp('java'), {
    'pom.xml': '<project/>',
    'system.properties': huge,
  });
  expect(java.output).toContain('system.properties is larger than the limit of 4 MiB');
  const app = peer.localPeer.createApp('other');
  const other = await peer.build(app, { Procfile: 'web: echo x', 'system.properties': huge, Aptfile: huge });
  expect(other.output).toContain('Aptfile is larger than the limit of 4 MiB');
  expect(await readdir(await peer.slug(app))).toContain('system.properties');
});

test('refuses a .slugignore with too many patterns', async () => {
  await using peer = await openBuildPeer();
  const files = { Procfile: 'web: echo x', '.slugignore': 'a.log\n'.repeat(100_001) };
  const { output } = await peer.build(peer.localPeer.createApp('blog'), files);
  expect(output).toContain('.slugignore has more than the limit of 100000 patterns');
});
