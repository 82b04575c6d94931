import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { follow } from '../../../agent/data/databases/server-dyno.ts';
import { encodeFrame, FRAME } from '../../../src/api/dynos/attach-frames.ts';

async function outcomeOf(chunks: (mark: string) => string[], status = 0) {
  const [near, far] = duplexPair();
  const running = await follow({}, ({ KITH_MARK = '' }) => {
    for (const chunk of chunks(KITH_MARK)) far.write(encodeFrame(FRAME.data, Buffer.from(chunk)));
    far.write(encodeFrame(FRAME.exit, { status, signal: null }));
    return Promise.resolve(near);
  });
  return { output: await text(running.stdout), end: await running.ended };
}

test('strips the end mark from the output, even if it arrives in pieces', async () => {
  for (let at = 0; at <= 37; at += 1) {
    const outcome = await outcomeOf((mark) => ['a~', `b~${mark.slice(0, at)}`, mark.slice(at)]);
    expect(outcome).toEqual({ output: 'a~b~', end: null });
  }
});

test('fails if the end mark is missing, even after exit status 0', async () => {
  const { end } = await outcomeOf(() => ['INSERT INTO posts']);
  expect(end).toMatchObject({ message: "The end of the server's answer was lost" });
});

test('keeps the error text out of the output', async () => {
  expect(await outcomeOf((mark) => [`${mark}no `, 'tables\n'], 1)).toEqual({ output: '', end: 'no tables' });
});

test('a killed program ends although nobody reads its output', async () => {
  const [near, far] = duplexPair();
  const running = await follow({}, () => Promise.resolve(near));
  for (let count = 0; count < 16; count += 1) far.write(encodeFrame(FRAME.data, Buffer.alloc(32_768)));
  await vi.waitFor(() => expect(running.stdout).toMatchObject({ writableNeedDrain: true }));
  running.kill();
  expect(await running.ended).toBeInstanceOf(Error);
});
