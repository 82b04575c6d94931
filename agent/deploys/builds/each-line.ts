import type { Readable } from 'node:stream';
import { lastWritten, LineSplitter } from '../../../src/lib/text/line-splitter.ts';

/** Calls `onLine` for each line of a stream; resolves when the stream has ended or was destroyed. */
export async function eachLine(stream: Readable, onLine: (line: string) => void): Promise<void> {
  const lines = new LineSplitter();
  stream.setEncoding('utf8');
  try {
    for await (const chunk of stream as AsyncIterable<string>)
      for (const line of lines.push(chunk)) onLine(lastWritten(line));
  } catch (error) {
    // The stream was destroyed by a kill or after the pipe's grace period. Treat that as the end of the output.
    if (!stream.destroyed) throw error;
  }
  for (const line of lines.end()) onLine(line);
}
