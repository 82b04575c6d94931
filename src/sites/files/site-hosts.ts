import { z } from 'zod';
import type { PeerFacts } from '../../facts.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { LinkPart } from '../../interfaces/site-links.ts';
import type { View } from '../../ledger/view.ts';
import { canUseDocker, hasStack, neededStack, ordersContainers } from '../../deploys/stack/stack-order.ts';
import { archOfKey } from '../../stacks.ts';
import type { Shipment } from './shipment.ts';

export const SITE_ARCHS = ['x64', 'arm64'] as const;

/** Both `ready` and `waiting` hosts switch to containers once they have a stack. Until then, `ready` ones run processes. */
const DOCKER_STATES = ['running', 'ready', 'waiting', 'none'] as const;

export type HostKind = {
  readonly arch: (typeof SITE_ARCHS)[number];
  readonly docker: (typeof DOCKER_STATES)[number];
};

/** What decides which files a site needs. */
export type SiteHosts = {
  readonly kinds: readonly HostKind[];
  /** The `stackKey` of each image in the site's ledger. */
  readonly stacks: readonly string[];
  /** The name of its `neededStack`. */
  readonly needs: string;
  /** The site has been told to build a stack itself. */
  readonly buildsStack: boolean;
};

export const hostsPart: LinkPart<null, SiteHosts> = {
  name: 'files',
  purposes: ['apps'],
  order: z.null(),
  report: z.object({
    kinds: z.array(z.object({ arch: z.enum(SITE_ARCHS), docker: z.enum(DOCKER_STATES) })).max(16),
    stacks: z.array(z.string().max(64)).max(16),
    needs: z.string().max(64),
    buildsStack: z.boolean(),
  }),
};

export function siteHostsOf(view: View, peers: readonly PeerStatus[]): SiteHosts {
  const hosts = peers.flatMap(({ facts }) => facts ?? []);
  const kinds = SITE_ARCHS.flatMap((arch) => DOCKER_STATES.map((docker) => ({ arch, docker })));
  return {
    kinds: kinds.filter(({ arch, docker }) =>
      hosts.some((host) => host.arch === arch && dockerOf(view, host) === docker),
    ),
    stacks: [...view.stacks.keys()].sort(),
    needs: neededStack(view).name,
    buildsStack: ordersContainers(view),
  };
}

export function lacksStack({ docker }: HostKind): boolean {
  return docker === 'ready' || docker === 'waiting';
}

/**
 * The installer orders a stack so that a new cluster can run containers. Once the office's stacks have arrived, that build
 * would only delay the switch and use the uplink. Without internet, it would stay on record as failed.
 */
export function isBuildNeedless(
  view: View,
  peers: readonly PeerStatus[],
  arrived: Shipment['stacks'],
): boolean {
  if (arrived.length === 0 || view.stackOrder === null || view.stacks.size > 0) return false;
  if (view.apps.values().some(({ recent }) => recent.slugs.length > 0)) return false;
  const lacking = siteHostsOf(view, peers).kinds.filter(lacksStack);
  return lacking.every(({ arch }) => arrived.some(({ key }) => archOfKey(key) === arch));
}

function dockerOf(view: View, host: PeerFacts): HostKind['docker'] {
  if (host.runtime === 'docker') return hasStack(host) ? 'running' : 'waiting';
  // A host that runs processes gives them up only when its admin has asked for containers.
  return canUseDocker(host) && (host.dynos.length === 0 || ordersContainers(view)) ? 'ready' : 'none';
}
