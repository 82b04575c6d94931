import { z } from 'zod';
import { PlatformError } from '../../../src/errors.ts';
import { contentOf, sizedContent } from '../restic/file-content.ts';
import { type RepositoryFiles, FILE_ID, FOLDERS } from '../restic/repository-files.ts';
import { PIECE_BYTES } from './file-service.ts';
import type { SiteClient } from './site-client.ts';

/** restic's files are far smaller. Without a limit, a site could fill restic's memory. */
const FILE_BYTES_MAX = 128 * 1024 ** 2;

const size = z.int().min(0);

/** A restic repository at a backup site. */
export function siteRepository(site: SiteClient, repository: string): RepositoryFiles {
  const pathOf = (file: string): string => `${repository}/${file}`;
  const list: RepositoryFiles['list'] = (folder) => site.list({ do: 'list', repository, folder }, FILE_ID);
  const sizeOf: RepositoryFiles['size'] = (file) =>
    site.ask({ do: 'size', path: pathOf(file) }, size.nullable());
  return {
    list,
    probe: async () => ({ roomBytes: (await site.usage()).roomBytes, isVersioned: false }),
    size: sizeOf,
    async read(file, range) {
      const path = pathOf(file);
      const { start, end } = range ?? { start: 0, end: Infinity };
      const wanted = end + 1 - start;
      const [first = Buffer.alloc(0)] = await Array.fromAsync(
        site.read(path, start, Math.min(wanted, PIECE_BYTES)),
      );
      // Most reads fit in one piece, and need no second trip for the size.
      if (first.length < PIECE_BYTES || first.length === wanted) return contentOf(first);
      const fileBytes = await sizeOf(file);
      if (fileBytes === null) throw new PlatformError('not_found', `The backup site lacks "${path}"`);
      const bytes = Math.max(first.length, Math.min(wanted, fileBytes - start));
      if (bytes >= FILE_BYTES_MAX)
        throw new PlatformError('too_large', `"${path}" at the backup site is too large for restic`);
      async function* pieces(): AsyncGenerator<Uint8Array> {
        yield first;
        yield* site.read(path, start + first.length, bytes - first.length);
      }
      return sizedContent(bytes, pieces());
    },
    write: (file, { chunks }) => site.write(pathOf(file), chunks),
    remove: (file) => site.remove(pathOf(file)),
    async destroy() {
      for (const folder of FOLDERS)
        for (const { name } of await list(folder)) await site.remove(pathOf(`${folder}/${name}`));
      await site.remove(pathOf('config'));
    },
  };
}
