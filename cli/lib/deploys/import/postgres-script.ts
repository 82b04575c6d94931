/** More than the settings at the start of a script, and more than its closing lines. */
const EDGE_BYTES = 4_096;

/**
 * Removes a setting that servers before 17 reject, and the `\restrict` pair, because the peer adds its own. Only the
 * start and the end of the script change: a row may contain the same text.
 */
export async function* portableScript(script: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let held: Buffer = Buffer.alloc(0);
  let isStart = true;
  for await (const chunk of script) {
    held = Buffer.concat([held, chunk]);
    if (held.length < 2 * EDGE_BYTES) continue;
    const ready = held.subarray(0, -EDGE_BYTES);
    yield isStart ? withoutSettings(ready) : ready;
    isStart = false;
    held = held.subarray(-EDGE_BYTES);
  }
  const end = (isStart ? withoutSettings(held) : held).toString('latin1');
  yield Buffer.from(end.replace(/\\unrestrict \w+\s*$/, ''), 'latin1');
}

function withoutSettings(start: Buffer): Buffer {
  const text = start
    .toString('latin1')
    .replace(/^.*?SET client_encoding/s, (settings) =>
      settings.replace(/^(\\restrict \w+|SET transaction_timeout = 0;)\n/gm, ''),
    );
  return Buffer.from(text, 'latin1');
}
