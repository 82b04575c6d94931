import { PlatformError } from '../../errors.ts';

/** A registry has answered that it lacks an image, so waiting does not help. */
export class MissingImage extends PlatformError {}
