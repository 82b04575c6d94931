import { existsSync, readFileSync } from 'node:fs';

/** In MiB. `available` leaves out the free `swap`. */
export function memoryRoom(proc: string = '/proc'): Readonly<Record<'total' | 'available' | 'swap', number>> {
  const text = readFileSync(`${proc}/meminfo`, 'utf8');
  const mib = (name: string): number =>
    Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(text)?.[1] ?? Infinity) / 1_024;
  const available = mib('MemAvailable') + zfsCacheMiB(`${proc}/spl/kstat/zfs/arcstats`);
  return { total: mib('MemTotal'), available, swap: mib('SwapFree') };
}

/** ZFS gives its cache back on demand, down to a minimum. The kernel counts it as used. */
function zfsCacheMiB(file: string): number {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const bytes = (name: string): number =>
    Number(new RegExp(`^${name} +\\d+ +(\\d+)`, 'm').exec(text)?.[1] ?? 0);
  return Math.max(0, bytes('size') - bytes('c_min')) / 2 ** 20;
}
