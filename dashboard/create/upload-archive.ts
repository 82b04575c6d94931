import { api, pathOf } from '../lib/api.ts';
import { putFile } from '../lib/put-file.ts';
import { InputError } from '../parts/form.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

/** The peer has the same limit, but applies it only once that much has arrived. */
const MIB_MAX = 1_024;
const UPLOAD_MS_MAX = 3_600_000;

/** @returns the name of the upload, for an install */
export async function uploadArchive(archive: Blob, onProgress: (percent: number) => void): Promise<string> {
  const mib = archive.size / 1024 ** 2;
  if (mib > MIB_MAX)
    throw new InputError(
      `The folder holds ${formatMiB(mib)}, but the limit is ${formatMiB(MIB_MAX)}`,
      'Move large data out of it',
    );
  const path = pathOf((await api.post('/sources')).source_blob.put_url);
  await putFile(path, archive, { timeoutMs: UPLOAD_MS_MAX, token: null, onProgress });
  return path.slice(path.lastIndexOf('/') + 1);
}
