/*
 * Docker closes a program's output two seconds after its exit, which can cut it off for a slow reader. So a script that dumps
 * ends with a random mark, and then waits to be stopped.
 */

/** Longer than a script's last words and its mark. */
const HELD_BYTES = 4_096;

/** Yields the output, apart from its last bytes. Returns those without the mark, or null if the mark never came. */
export async function* untilMark(
  output: AsyncIterable<Uint8Array>,
  mark: string,
): AsyncGenerator<Uint8Array, Buffer | null> {
  let held: Buffer = Buffer.alloc(0);
  for await (const chunk of output) {
    const all = Buffer.concat([held, chunk]);
    held = all.subarray(-HELD_BYTES);
    if (all.length > HELD_BYTES) yield all.subarray(0, -HELD_BYTES);
    if (held.subarray(-mark.length).toString() === mark) return held.subarray(0, -mark.length);
  }
  return null;
}
