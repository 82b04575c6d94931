import { PlatformError } from '../../../src/errors.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';

/** Explains why a user's archive could not be unpacked into `dir`. Returns other errors unchanged. */
export function unpackError(error: unknown, dir: string): unknown {
  if (error instanceof PlatformError || !(error instanceof Error)) return error;
  if (isNoSpace(error))
    return new PlatformError('disk_full', 'Cannot unpack the source: no space left', { cause: error });
  const code = 'code' in error ? String(error.code) : '';
  if (!code.startsWith('Z_') && !['EEXIST', 'ENOTDIR', 'EISDIR', 'ENAMETOOLONG'].includes(code)) return error;
  const reason = error.message.replaceAll(`${dir}/`, '');
  return new PlatformError('bad_request', `Cannot unpack the source archive: ${reason}`, { cause: error });
}
