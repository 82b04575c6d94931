import type { CertId } from '../../../../src/ids.ts';

/** The name under which a certificate's private key is sealed. The colon prevents collisions with config vars. */
export const certKeyName = (cert: CertId): string => `certificate:${cert}`;
