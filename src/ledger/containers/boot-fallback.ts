import type { ContainerSettings } from './container-types.ts';

/** Compose gives this `boot_timeout` to a service without one. */
export const BOOT_FALLBACK_SECONDS = 600;

/** Whether `bootSeconds` came from Compose itself. Every Compose service is in a group. */
export function hasBootFallback(settings: ContainerSettings | undefined, isInGroup: boolean): boolean {
  return isInGroup && settings?.bootSeconds === BOOT_FALLBACK_SECONDS && settings.isBootChosen !== true;
}
