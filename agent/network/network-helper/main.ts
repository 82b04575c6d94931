/*
 * The network helper: the only part of Kith that needs CAP_NET_ADMIN and CAP_NET_RAW. It is a separate process, so that
 * dynos cannot inherit these rights, and so that floating addresses stay while the agent restarts.
 *
 * The service runs it as kith-network.service, under another user and from files that only root can change
 * (cli/lib/hosts/service/network-unit.ts). A root agent starts it as a side process. It starts at the first request, and
 * exits when it has no address or forward and gets no requests.
 * agent/network/lib/network-helper/requests.ts lists what it can be asked.
 */
import { hash } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { listenPrivately } from '../../lib/processes/listen-privately.ts';
import { Addresses } from './addresses/addresses.ts';
import { isAnswered, reaches } from './addresses/neighbours.ts';
import { Orphans } from './addresses/orphans.ts';
import { setClosedPorts } from './forwards/closed-ports.ts';
import { Forwards } from './forwards/forwards.ts';
import { Shortcuts } from './forwards/shortcuts.ts';
import { HelperServer } from './server.ts';

const IDLE_CHECK_MS = 10_000;
/** See sd_listen_fds(3). */
const SYSTEMD_FD = 3;

/** Usage: `node main.ts STATE_DIR [SOCKET]`. Without a socket, it uses the one that systemd passes. */
const [dir = '', socketPath] = process.argv.slice(2);
if (dir === '--compile') process.exit(0);
// The agent's PATH may lack the folders of `ip` and `nft`.
process.env['PATH'] =
  '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:' + (process.env['PATH'] ?? '');
// Legacy iptables needs a lock file, and only root can create the usual one.
if (process.getuid?.() !== 0) process.env['XTABLES_LOCKFILE'] = join(dir, 'xtables.lock');

const exit = (): void =>
  void Promise.allSettled([addresses.close(), forwards.close(), shortcuts.close()]).finally(() => {
    // A socket that stays tells the next agent that rules may be left.
    if (socketPath !== undefined) rmSync(socketPath, { force: true });
    process.exit(0);
  });
const addresses = new Addresses(dir, (held) => server.tell({ t: 'dropped', held }));
const orphans = new Orphans(addresses);
/** Several agents on one host each have a helper. */
const id = hash('sha256', dir).slice(0, 8);
const forwards = new Forwards(id);
const shortcuts = new Shortcuts(id);
const server = new HelperServer({
  reaches: ({ address }) => reaches(address),
  isAnswered: ({ address }) => isAnswered(address),
  hold: (wish) => addresses.hold(wish),
  held: async () => addresses.held,
  forward: async ({ shortcuts: wanted = [], ...wish }) => {
    const [problem] = await Promise.all([forwards.set(wish), shortcuts.set(wanted)]);
    return problem;
  },
  close: ({ ports }) => setClosedPorts(id, ports),
  announce: async ({ address }) => addresses.announce(address),
  standbys: async ({ address, standbys }) => orphans.setStandbys(address, standbys),
  agentAway: async ({ heir }) => orphans.lookNow(heir),
  // The closing connection is the answer.
  exit: () => new Promise(exit),
});
if (socketPath === undefined) server.listener.listen({ fd: SYSTEMD_FD });
else await listenPrivately(server.listener, socketPath);

for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, exit);
process.on('SIGHUP', () => {});
// The log's disk may be full or read-only.
process.stderr.on('error', () => {});
setInterval(() => {
  // A missing folder means that the agent's data directory was deleted.
  if (!existsSync(dir) || (server.isIdle && addresses.isIdle && forwards.isIdle && shortcuts.isIdle)) exit();
}, IDLE_CHECK_MS);
