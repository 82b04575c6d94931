import type { AppId } from '../../../src/ids.ts';

/** App ids are used as folder names, so this rejects anything that could escape the logs folder. */
export function isAppId(value: unknown): value is AppId {
  return typeof value === 'string' && /^[A-Za-z0-9-]{1,64}$/.test(value);
}
