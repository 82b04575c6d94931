import { PlatformError } from '../../errors.ts';

/** Limits on the unpacked source, because an archive of a few MB can expand to terabytes. */
export const SOURCE_BYTES_MAX = 1024 ** 3;
export const SOURCE_ENTRIES_MAX = 500_000;

export function sourceTooLarge(verb: 'build' | 'read', bytesMax: number): PlatformError {
  const limits = `${Math.floor(bytesMax / 1024 ** 2)} MiB or ${SOURCE_ENTRIES_MAX} files`;
  return new PlatformError('too_large', `Cannot ${verb} this source: it unpacks to more than ${limits}`, {
    hint: 'Leave large files out of the repository',
  });
}
