import { readFileSync } from 'node:fs';

export type HostPart = 'agent' | 'router' | 'keeper' | 'network-helper';

/** Identifies a Kith process. Returns null for dynos and their helper processes. */
export function partOf(pid: number): HostPart | null {
  // Node's own flags come before the script.
  const [, script = ''] = readWords(pid, 'cmdline').filter((word) => !word.startsWith('-'));
  if (/router\/main\.[jt]s$/.test(script)) return 'router';
  if (/keeper\/main\.[jt]s$/.test(script)) return 'keeper';
  if (/network-helper\/main\.[jt]s$/.test(script)) return 'network-helper';
  return /agent\/main\.[jt]s$/.test(script) ? 'agent' : null;
}

/** Returns the dyno's name if `pid` is the main process of one of the app's dynos, otherwise null. */
export function dynoOf(pid: number, app: string): string | null {
  const [program = '', script = ''] = readWords(pid, 'cmdline');
  if (!program.endsWith('node') || !/^(web|worker)\.js$/.test(script)) return null;
  const environment = readWords(pid, 'environ');
  const value = (name: string): string | null =>
    environment.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1) ?? null;
  return value('KITH_APP_NAME') === app ? value('DYNO') : null;
}

export function readWords(pid: number, file: 'cmdline' | 'environ'): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0');
  } catch {
    // The process has just exited.
    return [];
  }
}
