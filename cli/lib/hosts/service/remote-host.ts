import { CliError } from '../../line/cli-error.ts';
import { SYSTEMD_MARK } from './paths.ts';
import type { Arch } from './production-modules.ts';

export type RemoteHost = { readonly arch: Arch; readonly access: 'root' | 'sudo' | 'password' };

/** Prints the line that `parseRemoteHost` reads. */
export const EXAMINE_HOST = `echo "${[
  'uname -m',
  'getconf LONG_BIT',
  'getconf GNU_LIBC_VERSION',
  `test -d ${SYSTEMD_MARK} && echo systemd`,
  'if [ $(id -u) = 0 ]; then echo root; elif sudo -n true; then echo sudo; elif command -v sudo >&2; then echo password; fi',
]
  .map((command) => `$(${command})`)
  .join(',')}"`;

const ARCHES: Readonly<Record<string, Arch>> = { x86_64: 'x64', aarch64: 'arm64' };
/** Node 24 needs glibc 2.28. No native module may need more, on either architecture. */
const GLIBC_MINOR_MIN = 28;

/** Throws if Kith cannot be installed on the host, before anything is copied. */
export function parseRemoteHost(line: string, hasTerminal: boolean): RemoteHost {
  const [machine = '', bits, libc = '', init, access] = line.split(',');
  const arch = ARCHES[machine];
  // Raspberry Pi OS can run 32-bit programs on a 64-bit kernel.
  if (arch === undefined || bits === '32')
    throw unfit(`it runs a ${bits}-bit system on ${machine}`, 'Kith needs 64-bit Linux on x64 or arm64');
  if (Number(/^glibc 2\.(\d+)/.exec(libc)?.[1] ?? 0) < GLIBC_MINOR_MIN)
    throw unfit(`it has ${libc || 'no glibc'}`, `Kith needs glibc 2.${GLIBC_MINOR_MIN} or newer`);
  if (init !== 'systemd')
    throw unfit('it does not run systemd', 'Run `kith agent --join TOKEN` from its init system');
  if (access !== 'root' && access !== 'sudo' && access !== 'password')
    throw unfit('sudo is not installed', 'Install sudo there, or connect as root');
  if (access === 'password' && !hasTerminal)
    throw unfit('sudo asks for a password', 'Run this command in a terminal, or connect as root');
  return { arch, access };
}

function unfit(reason: string, hint: string): CliError {
  return new CliError(`Cannot install Kith on that host: ${reason}`, { hint });
}
