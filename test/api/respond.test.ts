import { expect, test } from 'vitest';
import { toPlatformError } from '../../agent/api/respond.ts';

test('explains a request that failed on a read-only disk', () => {
  const error = Object.assign(new Error("EROFS: read-only file system, open '/data/blobs/tmp'"), {
    code: 'EROFS',
  });
  expect(toPlatformError(error)).toMatchObject({
    status: 507,
    message: "Cannot write: this host's disk is read-only",
  });
});
