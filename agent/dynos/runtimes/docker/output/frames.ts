const HEADER_BYTES = 8;
/**
 * First byte of a stderr frame.
 * @see https://docs.docker.com/reference/api/engine/version/v1.52/#tag/Container/operation/ContainerAttach
 */
const STDERR = 2;
/** The Engine's own error, which ends the stream. */
const SYSTEM_ERROR = 3;

/**
 * Demultiplexes the Engine's stdout and stderr. Each frame is a header (stream, length) and a payload. Input chunks may
 * split a frame anywhere.
 */
export class Frames {
  readonly #onFrame: (bytes: Buffer, isStderr: boolean) => void;
  readonly #onError: ((text: string) => void) | undefined;
  #held: Buffer = Buffer.alloc(0);

  /**
   * @param onFrame receives each complete payload, valid only during the call
   * @param onError receives the Engine's errors, which otherwise count as stdout
   */
  constructor(onFrame: (bytes: Buffer, isStderr: boolean) => void, onError?: (text: string) => void) {
    this.#onError = onError;
    this.#onFrame = onFrame;
  }

  push(data: Buffer): void {
    const all = this.#held.length === 0 ? data : Buffer.concat([this.#held, data]);
    let at = 0;
    while (at + HEADER_BYTES <= all.length) {
      const end = at + HEADER_BYTES + all.readUInt32BE(at + 4);
      if (end > all.length) break;
      if (all[at] === SYSTEM_ERROR && this.#onError)
        this.#onError(all.toString('utf8', at + HEADER_BYTES, end));
      else this.#onFrame(all.subarray(at + HEADER_BYTES, end), all[at] === STDERR);
      at = end;
    }
    // Copied so that the remainder does not keep the whole chunk in memory.
    this.#held = Buffer.from(all.subarray(at));
  }
}
