import { createReadStream } from 'node:fs';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { packFolder } from './archive.ts';
import type { RequestExtras } from '../../api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

type Uploader = Pick<Context, 'api' | 'world'> & { readonly screen: Pick<Context['screen'], 'progress'> };

/**
 * Uploads an archive, or packs and uploads a folder.
 * @returns the source URL for a build
 */
export async function uploadSource(context: Uploader, source: string): Promise<string> {
  const path = resolve(context.world.cwd, source);
  const scratch = await mkdtemp(join(tmpdir(), 'kith-build-'));
  try {
    return await send(context, await archiveOf(context, path, join(scratch, 'source.tar.gz')));
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function archiveOf({ screen, world }: Uploader, source: string, target: string): Promise<string> {
  const isFile = await stat(source).then(
    (found) => found.isFile(),
    () => false,
  );
  if (isFile) return source;
  await screen.progress('Packing sources', () => packFolder(world, source, target));
  return target;
}

async function send(context: Uploader, archive: string): Promise<string> {
  const { size } = await stat(archive);
  if (size === 0) throw new CliError(`"${archive}" is empty`);
  return sendSource(context, { source: () => createReadStream(archive), bytes: size });
}

/** @returns the source URL for a build */
export async function sendSource(
  { api, screen }: Uploader,
  upload: NonNullable<RequestExtras['upload']>,
): Promise<string> {
  const { source_blob } = await api.post('/sources');
  await screen.progress(`Sending ${formatSize(upload.bytes)}`, () => api.upload(source_blob.put_url, upload));
  return source_blob.get_url;
}
