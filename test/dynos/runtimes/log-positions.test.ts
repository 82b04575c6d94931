import { expect, onTestFinished, test, vi } from 'vitest';
import { KnownDynos } from '../../../agent/dynos/runtimes/docker/known-dynos.ts';
import { LogPositions } from '../../../agent/dynos/runtimes/docker/output/log-positions.ts';
import { testChores } from '../../helpers/chores.ts';

test('saves log positions only after output, and goes on after a failure', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const dynos = new KnownDynos();
  dynos.add({ parts: { dyno: 'web' }, newPosition: () => ({ seq: 1 }), hasUnsavedPosition: false } as never);
  const savePosition = vi.fn(async () => {}).mockRejectedValueOnce(new Error('disk full'));
  const positions = new LogPositions(dynos, { files: { savePosition } as never, chores: testChores() });
  await vi.advanceTimersByTimeAsync(600_000);
  expect(savePosition).not.toHaveBeenCalled();
  for (let line = 0; line < 5; line += 1) positions.onOutput();
  await vi.advanceTimersByTimeAsync(600_000);
  expect(savePosition).toHaveBeenCalledTimes(2);
});
