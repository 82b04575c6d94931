import { PlatformError } from '../../errors.ts';

/** The config var that chooses the builder. */
export const BUILDER_SETTING = 'KITH_BUILDER';

export type BuilderWish = 'buildkit' | 'classic';

export function builderWish(setting: string = ''): BuilderWish {
  if (setting === 'buildkit' || setting === 'classic') return setting;
  if (setting === '') return 'buildkit';
  throw new PlatformError('build_failed', `the config var ${BUILDER_SETTING} must be buildkit or classic`, {
    hint: `To use the default: kith config:unset ${BUILDER_SETTING} -a APP`,
  });
}
