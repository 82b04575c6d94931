/*
 * The router. It runs as a separate process and keeps serving from its last route table while the agent
 * restarts. The "near" router accepts a client's request. If the dyno runs on another peer, the request
 * also passes through that peer's "far" router.
 *
 * | Folder | Holds |
 * |---|---|
 * | agent-side/ | What runs in the agent: it starts the router and talks to it. Nothing else here imports it |
 * | control/ | The router's end of that connection, and its replacement by another version |
 * | io/ | Sockets, buffers and timers |
 * | clients/ | Connections from clients, and the first decisions on their requests |
 * | sni-routing/ | In clusters with sites: connections that are passed on unopened, or that come from an entrance |
 * | gate/ | Who may come in: private names, allowed networks, logins, redirects and paths |
 * | requests/ | A request on its way to a dyno, and the response |
 * | dynos/ | Connections to local dynos |
 * | links/ | Connections to other routers |
 * | stops/ | Other hosts' orders to stop dynos, which work without the agent |
 * | ports/ | Traffic that is not HTTP |
 * | http2/, logs/, workers/ | HTTP/2; log lines and counters; additional processes |
 *
 * The path of a request (bare file names are in these folders):
 *
 * 1. A client connects to any peer. opening.ts detects TLS from the first byte and limits handshakes.
 *    client-tls.ts presents the certificate chosen by src/network/routing/choose-certificate.ts. inbound.ts parses
 *    the head with src/network/routing/http1/head-parser.ts and rejects anything ambiguous with a 400.
 * 2. near-server.ts finds the app by the Host header (src/network/routing/match-hostname.ts), and
 *    src/network/routing/client-story.ts identifies the client. judge.ts applies the app's rules.
 *    loads.ts counts requests per client, app and dyno.
 * 3. near-plan.ts gets a dyno from src/network/routing/decide.ts: the less busy of two random choices, or the quicker
 *    or local one on a tie. If no dyno is up but one is expected, the request is held. Meanwhile, the router
 *    dials the peer on which the dyno boots. If the chosen dyno is overloaded, the request waits in queues.ts.
 * 4. attempt.ts connects to a local dyno directly. For a remote dyno it connects to the far router
 *    (peer-links.ts) and names the dyno in a header. dial-peer.ts tries each of the peer's addresses, then
 *    a tunnel through the mesh (agent/hosts/mesh/relay-socket.ts).
 * 5. On the far router, far-plan.ts looks up the dyno. If it is gone and has no replacement there, the
 *    near router tries another.
 * 6. After 0.1 s without a response, inquiries.ts asks the far router about the request on a second
 *    connection (src/network/routing/link-request.ts).
 *    - If the request arrived, the app is just slow, and the near router keeps waiting.
 *    - If it did not, the far router guarantees never to forward it (far-links.ts), so even a POST is resent.
 *    - If the far router does not reply, an idempotent request without a body also goes to another peer
 *      (hedge.ts). The silent peer gets no more requests until a probe reaches it (probes.ts).
 * 7. exchange.ts streams in both directions and enforces Heroku's timeouts. dispatch.ts retries on another dyno
 *    if no response has started and a retry is safe. src/network/routing/http1/mend-response.ts repairs harmless syntax
 *    errors in the response.
 * 8. log-writer.ts sends the log lines to the agent in batches. log-buffer.ts holds them while the agent is away.
 *
 * A plain GET for a local dyno takes a shortcut from step 1 (take-shortcut.ts). If its response is small and flawless too,
 * both are only checked and copied as bytes (src/network/routing/simple/). Otherwise the request continues at step 7.
 *
 * Why it is built this way: a request needs four system calls, and they take about half of its time. Everything else
 * competes with them, so the router parses HTTP itself and avoids Node's general machinery.
 *
 * - Connecting costs more than proxying. dyno-pool.ts keeps connections where src/network/routing/reuse.ts says it is safe.
 * - Node's streams allocate a buffer per read and a request per write. wire.ts reads all sockets into one buffer and
 *   writes straight to the kernel, once per turn of the event loop. So received bytes are only borrowed: `keep` them
 *   before storing them. TLS and HTTP/2 use the same interface.
 * - Each read costs Node more than it costs nginx, so a fast transfer gets larger reads (read-buffer.ts).
 * - A plain connection gets a `Socket` only once its bytes have to wait (bare-connection.ts). New clients are served in
 *   bursts, while the caches are warm (accept-burst.ts).
 * - The shortcut creates no strings. It must produce the same bytes as the full path (test/network/routing/simple.test.ts).
 * - The agent stores log lines without decoding them (src/monitoring/logs/packed-lines.ts).
 * - On the full path, a head is one latin1 string, and its lines are forwarded as slices of it.
 * - Objects that die young are nearly free. A request has no timer, promise or listener (deadlines.ts), and joins no
 *   `Set` (roster.ts).
 *
 * Routers talk to each other in HTTP/1.1 over mutual TLS (peer-tls.ts). They use Node's TLS, not libp2p's,
 * so they need a separate port: by default the mesh port plus 1,000, unless the mesh port is 0.
 *
 * src/peer/routes/route-table.ts builds the route table from live peers and the dynos they announce. The agent
 * sends its changes (deltas.ts) through router-client.ts whenever the state machine emits `routes`.
 *
 * Certificates are validated by src/api/certificates/certificate.ts and stored as ops (src/ledger/domains/fold-cert.ts).
 * On each peer, agent/network/certificates/cert-feed.ts decrypts their keys and sends them to the router, along
 * with each app's cluster-issued certificate (agent/network/certificates/cert-feed.ts). Decrypted keys are
 * never written to disk. If the agent cannot decrypt a key, the router keeps the copy it has.
 *
 * For internal ports, see agent/network/router/ports/port-listeners.ts. For several processes, see
 * agent/network/router/workers/workers.ts.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PlatformError } from '../../../src/errors.ts';
import { keepReturningMemory } from '../../lib/processes/return-memory.ts';
import type { ListenOptions } from './control/control.ts';
import { RouterProcess } from './router-process.ts';
import { Predecessor, SUCCESSOR_FLAG } from './control/succession.ts';
import { PrimaryLink, WORKER_FLAG } from './workers/primary-link.ts';

/** Usage: `node main.ts DIR LISTEN_OPTIONS_JSON`. `node main.ts --compile` only warms Node's compile cache. */
const [dir = '', optionsJson = '{}'] = process.argv.slice(2);
if (dir === '--compile') process.exit(0);
// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- written by our own agent
const options = JSON.parse(optionsJson) as ListenOptions;
const socketPath = join(dir, 'router', 'router.sock');
const GRACE_MS = 30_000;
const ORPHAN_CHECK_MS = 10_000;

const router = new RouterProcess(
  options,
  process.argv.includes(SUCCESSOR_FLAG) ? new Predecessor() : null,
  process.argv.includes(WORKER_FLAG) ? new PrimaryLink(dir) : null,
);
try {
  await router.open(dir, socketPath);
} catch (error) {
  console.error(error instanceof PlatformError ? error.message : error);
  process.exitCode = 1;
  await router.fail(error);
}

for (const signal of ['SIGTERM', 'SIGINT'] as const)
  process.on(signal, () => router.ending.shutdown(GRACE_MS));
// Steady requests make the heap grow again at once, so each look would collect.
keepReturningMemory({ collectingCpuShareMax: 0.02 });
// Keep running when the agent's terminal closes.
process.on('SIGHUP', () => {});
// The log's disk may be full or read-only.
process.stderr.on('error', () => {});
// A missing socket means that the data directory was deleted. No agent can reach this process again.
// The agent relies on this timer too: it kills a process that stops waking up (src/network/routing/hang.ts).
setInterval(() => {
  if (!existsSync(socketPath)) router.ending.shutdown(0);
}, ORPHAN_CHECK_MS).unref();
