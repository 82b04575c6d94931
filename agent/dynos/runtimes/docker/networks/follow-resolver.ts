/*
 * Docker's name server in a container keeps the upstream servers that the container started with. When the host gets
 * others, this file points the container's /etc/resolv.conf past it (src/dynos/networks/plan-resolver.ts), which
 * restarts nothing. A dyno and its sidecars share the file of their network holder, whose label says how it started.
 */
import { join } from 'node:path';
import type { ContainerInfo } from 'dockerode';
import { readScript } from '../../../../../outside/read-script.ts';
import { replaceFile } from '../../../../../outside/replace.ts';
import {
  CHOSEN,
  DOCKER_DNS,
  planResolver,
  type NetworkKind,
  type Resolver,
  type ResolverPlan,
} from '../../../../../src/dynos/networks/plan-resolver.ts';
import { jsonOrNull } from '../../../../../src/lib/text/json-or-null.ts';
import { NAME_SERVER } from '../../../../../src/network/routing/ports/open-services.ts';
import { inspectContainer, nullIfNotFound, within } from '../../../../lib/docker/engine.ts';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';
import { runHostScript } from '../host-script.ts';
import { LABEL } from '../labels.ts';
import type { DockerParts } from '../parts.ts';
import { guardBridge } from './firewall.ts';
import { NameRelay } from './name-relay.ts';
import { hostResolver, upstreamServers } from './name-servers.ts';
import type { NetworkHolders } from './network-holders.ts';

const SCRIPT = readScript(import.meta.dirname, 'write-resolvers.sh', { CHOSEN });
/** The files are polled, because they get replaced and are often symlinks. */
const EVERY_MS = 5_000;
const ASK_MS_MAX = 15_000;
/** Of the containers that build an app and the stack. */
const BUILD_LABELS = ['kith.builds', 'kith.stack-build'];

/** What this peer saw at its first start with this file, and what the containers last got. */
type Seen = { readonly first: Resolver; readonly last: Resolver };
type Change = ResolverPlan & { readonly file: string; readonly original: string };

export function followResolver(parts: DockerParts, spares: Pick<NetworkHolders, 'renew'>): void {
  const { dir, network, helper, groups, chores, closing, log } = parts;
  const path = join(dir, 'docker', 'resolver.json');
  let seen = seenIn(textOrEmpty(path));
  let followed = '';
  /** Some files may hold a change that failed halfway. */
  let isUnfinished = false;
  let relay: NameRelay | null = null;
  closing.addEventListener('abort', () => relay?.[Symbol.dispose]());

  const follow = async (now: Resolver): Promise<void> => {
    const first = seen?.first ?? now;
    const hasChanged = isUnfinished || (seen !== null && !isSame(seen.last, now));
    isUnfinished = hasChanged;
    if (hasChanged) {
      await guardBridge(network, helper);
      await spares.renew();
    }
    const changes = await changesFor(parts, first, now, hasChanged);
    const needs = (who: ResolverPlan['through']): boolean => changes.some(({ through }) => through === who);
    if (needs('agent')) relay ??= await NameRelay.open(network);
    // Builds and dynos that keep their files may still use the relay.
    if (relay !== null) relay.server = now.servers[0] ?? relay.server;
    await groups.passQueries(relay?.rules ?? [], needs('router'));
    if (changes.length > 0 && (hasChanged || seen === null)) {
      const args = changes.flatMap(({ file, original, text }) => [file, original, text]);
      await runHostScript(SCRIPT, args, helper);
      log.info({ servers: now.servers, search: now.search }, "running dynos follow the host's name servers");
    }
    isUnfinished = false;
    if (seen !== null && !hasChanged) return;
    seen = { first, last: now };
    // On a full disk, the next agent repeats the work.
    await replaceFile(path, JSON.stringify(seen)).catch((err: unknown) =>
      log.debug({ err }, 'could not note the name servers'),
    );
  };

  chores.keep({
    name: 'update name servers',
    everyMs: EVERY_MS,
    retry: { firstMs: 1_000, maxMs: 60_000 },
    async run() {
      const now = hostResolver();
      if (JSON.stringify(now) === followed) return;
      await follow(now);
      followed = JSON.stringify(now);
    },
  });
}

/** @param hasChanged whether a container that started like `now` may have been pointed elsewhere since */
async function changesFor(
  { engine, peer, network }: DockerParts,
  first: Resolver,
  now: Resolver,
  hasChanged: boolean,
): Promise<readonly Change[]> {
  const changeFor = async ({ Id, Labels }: ContainerInfo): Promise<Change | null> => {
    const isHolder = Labels[LABEL.role] === 'berth' && Labels[LABEL.peer] === peer;
    if (!isHolder && !(hasChanged && BUILD_LABELS.some((label) => label in Labels))) return null;
    const noted = jsonOrNull(Labels[LABEL.resolver] ?? '') as Resolver | null;
    if (!hasChanged && noted !== null && isSame(noted, now)) return null;
    const found = await inspectContainer(engine.getContainer(Id), ASK_MS_MAX).catch(nullIfNotFound);
    const { NetworkMode, Dns } = found?.HostConfig ?? {};
    if (found === null || (NetworkMode !== network.name && NetworkMode !== 'host')) return null;
    const kind = NetworkMode === 'host' ? 'host' : kindOnBridge(Dns ?? []);
    // An older agent's holder may be stale already. But if it works, it should not come to depend on the relay.
    const isTrusted = isHolder && (kind !== 'plain' || upstreamServers(first).onHost !== null);
    const start = noted ?? (isTrusted && kind !== 'open' ? first : null);
    const plan = planResolver(kind, start, now);
    const original = kind === 'host' ? start?.servers.join(' ') || 'any' : DOCKER_DNS;
    return plan && { ...plan, file: found.ResolvConfPath, original };
  };
  const running = await within(ASK_MS_MAX, 'a request to list containers', engine.listContainers());
  return (await Promise.all(running.map(changeFor))).filter((change) => change !== null);
}

/** See holder-shapes.ts. */
function kindOnBridge(servers: readonly string[]): NetworkKind {
  if (servers.length === 0) return 'plain';
  return servers.includes(NAME_SERVER) ? 'open' : 'lender';
}

function seenIn(text: string): Seen | null {
  const seen = jsonOrNull(text) as Partial<Seen> | null;
  const isWhole = [seen?.first, seen?.last].every((each) =>
    [each?.servers, each?.reachable, each?.search, each?.options].every(Array.isArray),
  );
  return isWhole ? (seen as Seen) : null;
}

function isSame(a: Resolver, b: Resolver): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
