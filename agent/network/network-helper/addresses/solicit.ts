/*
 * Makes the kernel send an ARP request or a neighbour solicitation, even for an address that this host has itself.
 * Node has no raw sockets, so this marks a neighbour entry as used (NTF_USE).
 */
import { readScript } from '../../../../outside/read-script.ts';
import type { RunError } from '../../../../outside/run.ts';
import { ip, ipList, run } from '../run.ts';

const USE_IN_PERL = readScript(import.meta.dirname, 'solicit-with-old-ip.pl');

/** Commands of ip(8) that run just before and after the requests. */
type Around = { readonly before?: readonly string[]; readonly after?: readonly string[] };

let knowsUse: boolean | null = null;

/** Sends one request for each address. */
export async function solicit(
  link: string,
  addresses: readonly string[],
  { before = [], after = [] }: Around = {},
): Promise<void> {
  const entries = addresses.map((address) => `${address} dev ${link}`);
  // Only a new entry sends the request at once. The first command lets the second succeed.
  const forget = entries.flatMap((entry) => [`neigh replace ${entry} nud none`, `neigh del ${entry}`]);
  if (await ipKnowsUse())
    return ip(
      ...before,
      ...forget,
      ...entries.map((entry) => `neigh replace ${entry} use nud none`),
      ...after,
    );
  const [found] = await ipList<{ readonly ifindex: number }>('link', 'show', 'dev', link);
  await ip(...before, ...forget);
  await run('perl', ['-e', USE_IN_PERL, String(found?.ifindex), ...addresses]);
  if (after.length > 0) await ip(...after);
}

async function ipKnowsUse(): Promise<boolean> {
  if (knowsUse !== null) return knowsUse;
  // It prints its help as an error.
  const help = await run('ip', ['neigh', 'help']).catch((error: RunError) => error.stderr);
  if (help.includes('Usage:')) knowsUse = help.includes('[ use ]');
  return knowsUse ?? true;
}
