import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { followAnswer } from '../../agent/lib/docker/docker.ts';

test.for([
  { error: 'no space left' },
  { error: 'no space left', errorDetail: { message: 'no space left' } },
  { errorDetail: { code: 1, message: 'no space left' } },
])('fails when the Engine reports %j', async (failure) => {
  const answer = Readable.from(['{"stream":"Step 1"}\r\n', `${JSON.stringify(failure)}\r\n`]);
  await expect(followAnswer(answer)).rejects.toThrow('no space left');
});
