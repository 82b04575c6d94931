import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

type Chunks = AsyncIterable<Uint8Array>;

export type BackupEntry = { readonly name: string; readonly size: number; readonly chunks: Chunks };
type EntryHeader = {
  readonly name: string;
  readonly type?: string | null | undefined;
  readonly size?: number | undefined;
  readonly mtime?: Date | undefined;
};

/** Streams a tar archive. Requests the next entry only after the previous one has been read. */
export async function* packEntries(entries: AsyncIterable<BackupEntry>): Chunks {
  const archive = (await import('tar-stream')).pack();
  const fill = async (): Promise<void> => {
    for await (const { name, size, chunks } of entries) {
      await pipeline(
        Readable.from(chunks, { objectMode: false }),
        archive.entry({ name, size, mode: 0o600 }),
      );
    }
    archive.finalize();
  };
  fill().catch((error: unknown) => archive.destroy(error as Error));
  yield* archive as Chunks;
}

/** Reads a tar archive to the end of its source. Each entry must be read in full. */
export async function* unpackEntries(
  source: Chunks,
): AsyncGenerator<BackupEntry & { readonly header: EntryHeader }> {
  const archive = (await import('tar-stream')).extract();
  const fed = pipeline(Readable.from(source, { objectMode: false }), archive);
  // The loop below reports the same failure.
  fed.catch(() => undefined);
  for await (const entry of archive) {
    entry.on('error', () => undefined);
    yield {
      name: entry.header.name,
      size: entry.header.size ?? 0,
      chunks: entry as Chunks,
      header: entry.header,
    };
  }
  await fed;
}
