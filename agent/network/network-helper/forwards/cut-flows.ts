/*
 * Resets the connections of shortcuts that have ended. The rules answer a client's next packet with a reset, but a client
 * that waits for a hung server sends none. So this prompts one. `ss -K` would not reach the sockets of a container.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { readScript } from '../../../../outside/read-script.ts';
import { run } from '../run.ts';
import type { Way } from './shortcut-rules.ts';

const PROMPT = readScript(import.meta.dirname, 'cut-flows.pl');
const TUPLE = String.raw`src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+)`;
const ENTRY = new RegExp(String.raw`(?:ESTABLISHED|SYN_RECV|FIN_WAIT|CLOSE_WAIT) ${TUPLE} .*?${TUPLE}`, 'g');
/** For the answers to pass the rules, on a busy host. */
const ANSWERS_MS = 50;

/** Throws unless this host has what `cutFlows` needs. */
export async function mustCutFlows(): Promise<void> {
  await run('conntrack', ['-C']);
  await prompt([]);
}

export async function cutFlows({ port, to, toPort }: Way): Promise<void> {
  const ends = ['--orig-port-dst', String(port), '--reply-src', to, '--reply-port-src', String(toPort)];
  const flows = ['-f', 'ipv4', '-p', 'tcp', ...ends];
  const entries = [...(await run('conntrack', ['-L', ...flows])).matchAll(ENTRY)];
  // The clients come first. Each server's answer then meets a closed socket, whose reset frees the session's locks.
  for (const at of entries.length === 0 ? [] : [1, 5]) {
    await prompt(entries.map((entry) => `${entry[at + 1]} ${entry[at + 3]} ${entry[at]} ${entry[at + 2]}\n`));
    await sleep(ANSWERS_MS);
  }
  // Later packets then reach the router's port, which resets them. It fails if there are no flows.
  await run('conntrack', ['-D', ...flows]).catch(() => undefined);
}

function prompt(lines: readonly string[]): Promise<string> {
  return run('perl', ['-e', PROMPT], lines.join(''));
}
