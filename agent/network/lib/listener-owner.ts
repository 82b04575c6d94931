import { readdir, readFile, readlink } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Protocol } from '../../../src/ledger/published-ports/published-types.ts';
import { addressBytes } from '../../../src/network/routing/published/proxy-header.ts';
import { isWildcard, type BoundSocket } from '../../../src/network/routing/published/socket-table.ts';
import { boundSockets } from '../../lib/processes/bound-sockets.ts';

/** Programs that usually hold a port, by the name of their process. Linux cuts that to 15 characters. */
const USUAL: Readonly<Record<number, readonly string[]>> = {
  22: ['sshd', 'dropbear'],
  25: ['master', 'exim4'],
  53: ['systemd-resolve', 'dnsmasq', 'named', 'unbound', 'pihole-FTL'],
  123: ['chronyd', 'ntpd'],
  1883: ['mosquitto'],
  5353: ['avahi-daemon'],
};

type Process = { readonly pid: string; readonly name: string; readonly hasSocket: boolean | null };

/**
 * A search reads every open file's link on the host, and each self-check asks again. On a busy host, the searches would
 * pile up and hold back all other file access of the agent.
 */
const owners = new Map<BoundSocket['inode'], Promise<string>>();
/** A socket rarely passes to another process. */
const REMEMBER_MS = 300_000;

/** Names what listens on a port, or returns null. Only root sees the sockets of other users' processes. */
export async function listenerOwner(
  port: number,
  protocol: Protocol = 'tcp',
  address?: string,
): Promise<string | null> {
  const socket = (await boundSockets(protocol)).find(
    (each) =>
      each.port === port &&
      (address === undefined || isWildcard(each) || each.address.equals(addressBytes(address))),
  );
  if (socket === undefined) return null;
  const known = owners.get(socket.inode);
  if (known !== undefined) return known;
  const owner = searchOwner(socket).finally(() => {
    setTimeout(() => owners.delete(socket.inode), REMEMBER_MS).unref();
  });
  owners.set(socket.inode, owner);
  return owner;
}

async function searchOwner(socket: BoundSocket): Promise<string> {
  const { port } = socket;
  const pids = (await readdir('/proc').catch(() => [])).filter((name) => /^\d+$/.test(name));
  const processes = await Promise.all(pids.map((pid) => processOf(pid, socket)));
  // With socket activation, systemd holds the socket too.
  const owner = processes.findLast(({ hasSocket }) => hasSocket === true);
  if (owner !== undefined) return `${await programName(owner)} (pid ${owner.pid})`;
  const usual = processes.find(({ name, hasSocket }) => hasSocket === null && USUAL[port]?.includes(name));
  return `a program of the user ${await userName(socket.uid)}${usual === undefined ? '' : `, probably ${usual.name}`}`;
}

/** `hasSocket` is null if the process cannot be inspected. */
async function processOf(pid: string, { inode }: BoundSocket): Promise<Process> {
  const name = (await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')).trim();
  const files = await readdir(`/proc/${pid}/fd`).catch(() => null);
  const links = await Promise.all(
    (files ?? []).map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => '')),
  );
  return { pid, name, hasSocket: files === null ? null : links.includes(`socket:[${inode}]`) };
}

/** Node calls each of its processes "MainThread". */
async function programName({ pid, name }: Process): Promise<string> {
  const file = name === 'MainThread' ? await readlink(`/proc/${pid}/exe`).catch(() => null) : null;
  return (file === null ? name : basename(file)).replace(/[^ -~]/g, '?');
}

async function userName(uid: number): Promise<string> {
  const lines = (await readFile('/etc/passwd', 'utf8').catch(() => '')).split('\n');
  return lines.map((line) => line.split(':')).find((fields) => fields[2] === String(uid))?.[0] ?? String(uid);
}
