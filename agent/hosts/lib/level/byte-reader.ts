/** Reads the little-endian fields of LevelDB and Snappy. A number past the end throws a RangeError. */
export class ByteReader {
  #rest: Buffer;

  constructor(bytes: Buffer) {
    this.#rest = bytes;
  }

  get hasMore(): boolean {
    return this.#rest.length > 0;
  }

  bytes(length: number): Buffer {
    const bytes = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return bytes;
  }

  fixed(length: number): number {
    return this.bytes(length).readUIntLE(0, length);
  }

  varint(): number {
    const byte = this.fixed(1);
    return byte < 128 ? byte : byte - 128 + 128 * this.varint();
  }
}
