/** Stands for `timeout=none`. It is a number, ten years, so that the router needs no special case. */
export const NO_TIMEOUT = '315360000';

/** The rules that a new image app starts with, as users write them. Under Docker, nothing ends a quiet connection. */
export const IMAGE_TIMEOUTS: Readonly<Record<string, string>> = { timeout: 'none', idle: '1d' };
/** The same, as the ledger holds them. */
export const STORED_IMAGE_TIMEOUTS: Readonly<Record<string, string>> = { timeout: NO_TIMEOUT, idle: '86400' };
