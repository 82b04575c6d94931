import { watchedServers } from '../../src/api/servers/watched-servers.ts';
import type { StepSight } from '../../src/upgrades/step-types.ts';
import type { PlannerParts } from './policy-planner.ts';

export type SightParts = PlannerParts;

export function stepSight({ localPeer, addons }: SightParts): Promise<StepSight> {
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  return Promise.resolve({ view, peers, servers: watchedServers(view, peers, addons), now: Date.now() });
}
