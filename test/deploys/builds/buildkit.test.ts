import { PassThrough, Readable } from 'node:stream';
import type Docker from 'dockerode';
import { expect, test } from 'vitest';
import { buildByBuildKit } from '../../../agent/deploys/builds/images/buildkit.ts';

/** A fake Engine that aborts `stop` as soon as it receives a build. */
function engineThatHears(stop: AbortController): { docker: Docker; asked: string[] } {
  const asked: string[] = [];
  const docker = {
    info: async () => ({ ServerVersion: '20.10.24' }),
    async buildImage() {
      stop.abort();
      // Requests about a build that is not yet registered have no effect.
      asked.length = 0;
      return new PassThrough();
    },
    modem: {
      dial({ path }: { path: string }, done: (error: null) => void) {
        asked.push(path);
        done(null);
      },
    },
  };
  return { docker: docker as unknown as Docker, asked };
}

test('repeats a cancellation that reached the Engine before the build', async () => {
  const stop = new AbortController();
  const { docker, asked } = engineThatHears(stop);
  const answer = await buildByBuildKit(docker, Readable.from([]), {}, stop.signal);
  expect(asked).toEqual(['/build/cancel?']);
  (answer as Readable).destroy();
  await expect(buildByBuildKit(docker, Readable.from([]), {}, stop.signal)).rejects.toThrow('aborted');
  expect(asked).toEqual(['/build/cancel?']);
});
