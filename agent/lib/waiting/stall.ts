import type { Readable } from 'node:stream';

/** A stage for `pipe` that fails when the sender is silent for `silenceMs`. Time that the reader takes does not count. */
export function failWhenStalled(
  silenceMs: number,
  problem: string = 'the host sent nothing',
): (source: Readable) => AsyncIterable<Buffer> {
  return async function* (source) {
    const fail = (): void => void source.destroy(new Error(`${problem} for ${silenceMs / 1_000} s`));
    let timer = setTimeout(fail, silenceMs);
    try {
      for await (const chunk of source as AsyncIterable<Buffer>) {
        clearTimeout(timer);
        yield chunk;
        timer = setTimeout(fail, silenceMs);
      }
    } finally {
      clearTimeout(timer);
    }
  };
}
