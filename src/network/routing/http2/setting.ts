import { PlatformError } from '../../../errors.ts';

/**
 * Lists the process types that speak HTTP/2. It is a config var so that it belongs to a release: during a deploy or
 * rollback, each dyno gets the protocol that it started with.
 */
export const HTTP2_SETTING = 'KITH_HTTP2';
const ALL = new Set(['1', 'true', 'on', 'yes']);
const NONE = new Set(['', '0', 'false', 'off', 'no']);

export function speaksHttp2(setting: string, processType: string): boolean {
  return setting.split(/[\s,]+/).some((word) => word === processType || ALL.has(word.toLowerCase()));
}

/** Rejects a patch of config vars that means to turn on HTTP/2 but would have no effect. */
export function checkHttp2Setting(patch: Readonly<Record<string, string | null>>): void {
  const hint = `Set ${HTTP2_SETTING}=web or ${HTTP2_SETTING}=off. Only web dynos get requests from the router`;
  for (const [key, value] of Object.entries(patch)) {
    if (value === null || !/^KITH_?HTTP_?2$/i.test(key)) continue;
    if (key !== HTTP2_SETTING)
      throw new PlatformError('invalid_params', `Unknown setting "${key}"`, { hint });
    if (!speaksHttp2(value, 'web') && !NONE.has(value.trim().toLowerCase()))
      throw new PlatformError('invalid_params', `${key} must be "web" or "off"`, { hint });
  }
}
