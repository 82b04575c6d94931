import { expect, test } from 'vitest';
import { ApiError, UnreachableError } from '../../cli/lib/line/cli-error.ts';
import { untilAbsent } from '../../cli/lib/dynos/run/until-absent.ts';

test('a dyno counts as lost only after ten misses in a row', async () => {
  let reads = 0;
  const read = async (): Promise<void> => {
    reads += 1;
    if (reads === 5) return;
    throw reads === 12
      ? new UnreachableError('No agent')
      : new ApiError(404, 'not_found', 'No dyno', undefined);
  };
  await untilAbsent(read, new AbortController().signal, 0);
  expect(reads).toBe(22);
});
