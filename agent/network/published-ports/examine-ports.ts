import { setTimeout as sleep } from 'node:timers/promises';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';
import { servedClaims, type PortClaim } from '../../../src/ledger/published-ports/port-claims.ts';
import { rangeKey, rangeText } from '../../../src/ledger/published-ports/port-range.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { agentPortIn, isLoop } from '../../../src/peer/routes/published-routes.ts';
import type { RangeReport } from '../../../src/network/routing/published/report-types.ts';
import { isLoopback } from '../../../src/place.ts';
import { listenerOwner } from '../lib/listener-owner.ts';
import type { ForwardKeeper } from './forward-keeper.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import { andMore } from '../../../src/lib/text/list-some.ts';

/** Other peers wait 3 s for the results. */
const REPORT_WITHIN_MS = 2_000;
const POLL_MS = 25;
const PROBLEMS_MAX = 20;

type Host = {
  readonly name: string;
  readonly router: Pick<RouterHandle, 'published' | 'webPorts' | 'httpPort' | 'httpsPort'>;
  readonly runtime: Pick<Runtime, 'kind'>;
  readonly forwards: Pick<ForwardKeeper, 'problem' | 'settled'>;
  readonly state: () => PeerState;
};

/**
 * Finds what keeps this host from serving published ports.
 * @param only the `rangeKey` of a range that was just published, and may not have arrived yet
 */
export async function examinePorts(host: Host, only?: string): Promise<readonly Problem[]> {
  const chosen = (): readonly PortClaim[] =>
    servedClaims(host.state().fold.view).filter(({ port }) => only === undefined || rangeKey(port) === only);
  const isKnown = (): boolean =>
    chosen().some(
      (claim) => reportOf(host, claim) !== null || agentPortIn(host.state(), claim.port) !== undefined,
    );
  const deadline = performance.now() + REPORT_WITHIN_MS;
  if (only !== undefined) while (!isKnown() && performance.now() < deadline) await sleep(POLL_MS);
  await Promise.race([
    host.forwards.settled,
    sleep(Math.max(0, deadline - performance.now()), null, { ref: false }),
  ]);
  const found = await Promise.all(chosen().map((claim) => problemsOf(host, claim)));
  return [...found.flat().slice(0, PROBLEMS_MAX), ...(found.length === 0 ? [] : relayProblems(host))];
}

function relayProblems({ name, forwards: { problem: obstacle } }: Host): readonly Problem[] {
  if (obstacle === null) return [];
  return [problem('published_port_relayed', { host: name, why: obstacle.reason, steps: obstacle.hint })];
}

function reportOf({ router }: Host, { port }: PortClaim): RangeReport | null {
  const report = router.published?.ranges[rangeKey(port)];
  return report?.count === port.count ? report : null;
}

async function problemsOf(host: Host, claim: PortClaim): Promise<readonly Problem[]> {
  const report = reportOf(host, claim);
  const given = { host: host.name, app: claim.app.name, ports: rangeText(claim.port) };
  const agentPort = agentPortIn(host.state(), claim.port);
  if (agentPort !== undefined) return [problem('published_port_taken', { ...given, by: { agentPort } })];
  if (report === null) return [problem('published_port_pending', given)];
  const loops = host.runtime.kind === 'process' && isLoop(claim, servedClaims(host.state().fold.view));
  const found = [
    await bindProblem(host, claim, report),
    loops ? problem('published_port_loop', given) : null,
  ];
  return found.filter((each) => each !== null);
}

async function bindProblem(
  { name, router, state, forwards }: Host,
  { app }: PortClaim,
  report: RangeReport,
): Promise<Problem | null> {
  const { protocol, open } = report;
  // An address that has just come or gone is not a problem.
  const failures = report.failures.filter(({ code }) => code !== 'EADDRNOTAVAIL');
  const [first] = failures;
  if (first === undefined) return null;
  const [number = 0, ...more] = first.numbers;
  const given = { host: name, app: app.name, ports: `${number}/${protocol}${andMore(more.length)}` };
  if (first.code !== 'EADDRINUSE') return problem('published_port_refused', { ...given, code: first.code });
  const isForApps =
    protocol === 'tcp' && [router.httpPort, router.httpsPort, ...router.webPorts.listening].includes(number);
  const listener = isForApps ? "Kith's router" : await listenerOwner(number, protocol, first.address);
  const isAgent = listener?.endsWith(`(pid ${process.pid})`) === true;
  const owner = isAgent ? "Kith's agent" : (listener ?? 'another program');
  const isPartial = open.some((address) => !isLoopback(address) && !state().fold.view.addresses.has(address));
  const where = failures
    .slice(0, 4)
    .map(({ address }) => address)
    .join(', ');
  const own = state()
    .fold.view.addresses.values()
    .find((each) => each.app === app.id)?.address;
  const isServedElsewhere = own !== undefined && forwards.problem === null;
  const isHarmless = isServedElsewhere || (isPartial && failures.every(({ address }) => isLoopback(address)));
  const isKith = isForApps || isAgent;
  const by = { owner, isKith, where: isPartial ? where : null, own, isServedElsewhere, isHarmless };
  return problem('published_port_taken', { ...given, by });
}
