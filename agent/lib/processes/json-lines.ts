/* One JSON value per line. The agent speaks this with its keeper, its router and other peers. */
import type { Duplex } from 'node:stream';

export const JSON_LINE_BYTES_MAX = 64 * 1024 * 1024;

export function toJsonLine(value: unknown): string {
  return `${JSON.stringify(value)}\n`;
}

export function sendJson(stream: Duplex, value: unknown): boolean {
  return stream.write(toJsonLine(value));
}

export function parseJsonLine(line: Buffer): unknown {
  try {
    return JSON.parse(line.toString('utf8'));
  } catch {
    // The parser's message quotes the line, which may hold secrets.
    throw new Error(`Expected a JSON line, got ${line.length} bytes of something else`);
  }
}

/**
 * Calls `handler` with each value. An invalid or overlong line destroys the stream with an error: both ends are ours,
 * so only a bug or a torn write produces one.
 */
export function onJsonLines(
  stream: Duplex,
  handler: (value: unknown) => void,
  lineBytesMax = JSON_LINE_BYTES_MAX,
  parseLine: (line: Buffer) => unknown = parseJsonLine,
): void {
  const parse = createParser(lineBytesMax, parseLine);
  stream.on('data', (data: Buffer) => {
    for (const value of parse(data)) {
      if (value instanceof Error) stream.destroy(value);
      else handler(value);
    }
  });
}

/** A stage for `pipe` that turns bytes into values. It throws at an invalid or overlong line. */
export function jsonLines(lineBytesMax: number): (source: AsyncIterable<Buffer>) => AsyncIterable<unknown> {
  return async function* (source) {
    const parse = createParser(lineBytesMax, parseJsonLine);
    for await (const data of source) {
      for (const value of parse(data)) {
        if (value instanceof Error) throw value;
        yield value;
      }
    }
  };
}

/** The parser yields the values that a chunk completes. At a bad line, it yields an Error and stops. */
function createParser(
  lineBytesMax: number,
  parseLine: (line: Buffer) => unknown,
): (data: Buffer) => Iterable<unknown> {
  let chunks: Buffer[] = [];
  let bytes = 0;
  return function* (data) {
    let rest = data;
    for (let end = rest.indexOf(10); end !== -1; end = rest.indexOf(10)) {
      const line = Buffer.concat([...chunks, rest.subarray(0, end)]);
      chunks = [];
      bytes = 0;
      rest = rest.subarray(end + 1);
      try {
        yield parseLine(line);
      } catch (error) {
        yield error;
        return;
      }
    }
    if (rest.length === 0) return;
    chunks.push(rest);
    bytes += rest.length;
    if (bytes > lineBytesMax) yield new Error(`A JSON line exceeded ${lineBytesMax} bytes`);
  };
}
