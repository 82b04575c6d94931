const SHORTAGES: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRNOTAVAIL']);

/** Whether a connection failed because this host lacks file descriptors, memory or ports. */
export function isShortage({ code }: NodeJS.ErrnoException): boolean {
  return SHORTAGES.has(code);
}
