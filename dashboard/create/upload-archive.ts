import { api, errorOf, pathOf } from '../lib/api.ts';
import { formatMiB } from '../lib/format.ts';
import { InputError } from '../parts/form.tsx';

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
  // `fetch` does not report the progress of an upload.
  const request = new XMLHttpRequest();
  request.open('PUT', path);
  request.timeout = UPLOAD_MS_MAX;
  request.upload.addEventListener('progress', ({ loaded }) =>
    onProgress(Math.floor((100 * loaded) / archive.size)),
  );
  await new Promise((resolve) => {
    request.addEventListener('loadend', resolve);
    request.send(archive);
  });
  const { status, responseText } = request;
  if (status === 0)
    throw new InputError('The upload was interrupted', 'Check your connection, and try again');
  if (status !== 200) throw await errorOf(new Response(responseText, { status }));
  return path.slice(path.lastIndexOf('/') + 1);
}
