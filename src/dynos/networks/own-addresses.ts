/** A socket that listens in the host's network. `host` is an address such as `0.0.0.0` or `::1`. */
export type SharedListener = { readonly host: string; readonly isOwn: boolean };

const LOOPBACKS: Readonly<Record<string, readonly string[]>> = {
  '0.0.0.0': ['127.0.0.1'],
  // It may or may not take IPv4 too.
  '::': ['::1', '127.0.0.1'],
};

/**
 * The addresses at which a dyno in the host's network takes connections, and no other program can get them.
 * @param listeners all that listen on one port
 */
export function ownAddresses(listeners: readonly SharedListener[]): readonly string[] {
  const reaches = ({ host }: SharedListener, address: string): boolean =>
    host === address || host === '::' || (host === '0.0.0.0' && !address.includes(':'));
  const own = listeners.flatMap(({ host, isOwn }) => (isOwn ? (LOOPBACKS[host] ?? [host]) : []));
  return [...new Set(own)].filter((address) =>
    listeners.every((each) => each.isOwn || !reaches(each, address)),
  );
}
