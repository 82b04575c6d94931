export const LOCAL_SUFFIX = 'local';
/** It leads to the dashboard even if an app is called "kith", so that no app can pose as the dashboard. */
export const DASHBOARD_NAME = 'kith.local';

/** The app's name in multicast DNS, or null if it cannot have one. */
export function localNameOf(app: string): string | null {
  const name = `${app}.${LOCAL_SUFFIX}`;
  return /^[a-z\d-]{1,63}$/.test(app) && name !== DASHBOARD_NAME ? name : null;
}
