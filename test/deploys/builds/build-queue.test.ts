import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { WORK } from '../../../agent/deploys/builds/build-folders.ts';
import { BuildQueue } from '../../../agent/deploys/builds/build-queue.ts';
import { openBuildPeer } from './build-peer.ts';

test('urgent builds pass the waiting ones, but not each other', async () => {
  const queue = new BuildQueue(5);
  const started: string[] = [];
  const places: Record<string, number> = {};
  const add = (name: string, isUrgent: boolean) =>
    queue.run(
      () => Promise.resolve(started.push(name)),
      (ahead) => void (places[name] = ahead),
      isUrgent,
    );
  const builds = [add('blog', false), add('shop', false), add('redis', true), add('postgres', true)];
  expect(places).toEqual({ redis: 1, postgres: 2, shop: 3 });
  await Promise.all(builds);
  expect(started).toEqual(['blog', 'redis', 'postgres', 'shop']);
});

test('a cancelled build leaves the queue at once, and spares the files of the running build', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  const add = (): (() => Promise<string>) => {
    const build = randomUUID();
    // The source never ends, so the first build keeps its turn.
    const ended = peer.build(app, new PassThrough(), { build });
    return async () => {
      peer.builds.stop(build, 'me@example.com');
      return (await ended).output;
    };
  };
  const [cancelFirst, cancelSecond, cancelThird] = [add(), add(), add()];
  const workDir = join(peer.dir, 'build-cache', WORK, app.id);
  await expect.poll(() => existsSync(workDir), { timeout: 30_000 }).toBe(true);
  expect(await cancelSecond()).toContain('me@example.com cancelled the build');
  expect(await cancelThird()).toMatch(/2 builds are ahead.*\n.*1 build is ahead/);
  expect(existsSync(workDir)).toBe(true);
  await cancelFirst();
  expect(existsSync(workDir)).toBe(false);
});
