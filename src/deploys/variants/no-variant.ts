import { PlatformError } from '../../errors.ts';

/** A failure to make a variant that another attempt would only repeat. */
export class NoVariant extends PlatformError {
  constructor(reason: string) {
    super('build_failed', reason);
  }
}
