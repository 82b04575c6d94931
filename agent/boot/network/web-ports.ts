import type { PortTally } from '../../../src/facts.ts';
import { tallyPorts } from '../../../src/network/floating/port-tally.ts';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import type { View } from '../../../src/ledger/view.ts';
import { listPorts } from '../../../src/ledger/web-ports/web-port-types.ts';
import { isOut } from '../../../src/peer/membership-part.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import type { AgentConfig } from '../config/config.ts';
import { listenerOwner } from '../../network/lib/listener-owner.ts';
import { agentPorts } from '../../../src/network/local-names/agent-ports.ts';
import type { PortObstacle } from '../../../src/monitoring/problems/kinds/network.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';

type Config = Pick<AgentConfig, 'name' | 'takesWebPorts'>;

/** The cluster's ports for apps that this host's router should open. */
export function wantedWebPorts({ takesWebPorts }: Config, { fold, identity }: PeerState): readonly number[] {
  const ports = takesWebPorts ? listPorts(fold.view.webPorts) : [];
  return ports.filter((port) => !agentPorts(identity).includes(port));
}

/** Those of the cluster's ports that the router listens on, also as its own `--http` or `--https`. */
export function openWebPorts(view: View, router: RouterHandle): readonly number[] {
  return listPorts(view.webPorts).filter((port) => router.webPorts.listening.includes(port));
}

export function tallyHostPorts(config: Config, state: PeerState, router: RouterHandle): PortTally {
  const { webPorts, published } = router;
  const [wanted, reserved] = [wantedWebPorts(config, state), agentPorts(state.identity)];
  return tallyPorts(state.fold.view, { wanted, reserved, webPorts, published });
}

export async function webPortProblems(
  config: Config,
  state: PeerState,
  router: RouterHandle,
): Promise<readonly Problem[]> {
  const { listening, failed } = router.webPorts;
  const obstacleAt = async (port: number): Promise<PortObstacle | null> => {
    if (!config.takesWebPorts) return { tag: 'off' };
    if (agentPorts(state.identity).includes(port)) return { tag: 'taken', owner: "Kith's agent" };
    const code = failed.find((each) => each.port === port)?.code;
    if (code === 'EADDRINUSE') return { tag: 'taken', owner: await listenerOwner(port) };
    if (code !== undefined) return { tag: 'failed', code };
    return null;
  };
  const problems: Problem[] = [];
  for (const port of isOut(state) ? [] : listPorts(state.fold.view.webPorts)) {
    const obstacle = listening.includes(port) ? null : await obstacleAt(port);
    if (obstacle !== null) problems.push(problem('web_port_closed', { host: config.name, port, obstacle }));
  }
  return problems;
}
