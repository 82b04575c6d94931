import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DockerDyno, type DockerDynoParts } from '../../../agent/dynos/runtimes/docker/docker-dyno.ts';
import type { DynoRuntimeEvent } from '../../../src/interfaces/runtime.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('a container that was adopted after its exit reports its output, then the exit', async () => {
  const line = Buffer.from('2026-01-02T03:04:05.000000000Z last words\n');
  const frame = Buffer.concat([Buffer.of(1, 0, 0, 0, 0, 0, 0, line.length), line]);
  await using dir = await tempDir();
  const socketPath = join(dir.path, 'docker.sock');
  await using engine = createServer((_request, response) => response.end(frame)).listen(socketPath);
  await once(engine, 'listening');
  const events: DynoRuntimeEvent[] = [];
  const dyno = new DockerDyno({
    container: { id: 'exited', modem: { socketPath } },
    position: { since: '', seq: 0 },
    toldSeq: 0,
    emit: (event: DynoRuntimeEvent) => events.push(event),
  } as unknown as DockerDynoParts);
  dyno.found({ listening: null, alive: false, exited: { status: 9, signal: null, outOfMemory: false } });
  await dyno.run();
  expect(events).toMatchObject([{ text: 'last words' }, { tag: 'exited', status: 9 }]);
});

test('reports a kill for memory separately only if the container outlives it', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const emit = vi.fn();
  const dyno = new DockerDyno({ position: { since: '', seq: 0 }, emit } as unknown as DockerDynoParts);
  dyno.onOom();
  await vi.runAllTimersAsync();
  dyno.onOom();
  dyno.onDie();
  await vi.runAllTimersAsync();
  expect(emit.mock.calls).toEqual([[{ tag: 'lostProcess' }]]);
});
