/*
 * The service runs the agent without root, but with a few ambient capabilities (`cli/lib/hosts/service/unit.ts`). Every child
 * process inherits them, unless it drops them.
 */
import { readFileSync } from 'node:fs';

/** CAP_CHOWN, CAP_DAC_OVERRIDE and CAP_FOWNER. See capabilities(7). */
const FILE_CAPABILITIES = 0b1011n;
const CAP_NET_ADMIN = 1n << 12n;

const ambient = readSet('CapAmb');

/** The argv prefix for dynos and builds. Apps must not get the capabilities, and bubblewrap refuses to run with them. */
export function dropCapabilities(): string[] {
  return ambient === 0n ? [] : ['/usr/bin/setpriv', '--inh-caps=-all', '--ambient-caps=-all', '--'];
}

/** Whether the agent can give files to another user, and still read and delete them. */
export function mayChangeOwners(): boolean {
  return process.getuid?.() === 0 || (ambient & FILE_CAPABILITIES) === FILE_CAPABILITIES;
}

/** Root in a container often may not. */
export function mayChangeNetwork(): boolean {
  return (readSet('CapEff') & CAP_NET_ADMIN) !== 0n;
}

function readSet(name: 'CapAmb' | 'CapEff'): bigint {
  const status = readFileSync('/proc/self/status', 'utf8');
  return BigInt(`0x${new RegExp(`^${name}:\\s*(\\w+)$`, 'm').exec(status)?.[1] ?? 0}`);
}
