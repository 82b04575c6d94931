import { randomBytes } from 'node:crypto';
import { whyNotOn } from '../../../src/data/databases/follower-hosts.ts';
import { hasLeader } from '../../../src/data/databases/has-leader.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { Replicas } from '../../../src/interfaces/replicas.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import type { CommandContext } from '../../../src/ledger/command.ts';
import { SECRET_KEY, type Replication } from '../../../src/ledger/volumes/roles-types.ts';
import { seatAt } from '../../../src/ledger/volumes/roles.ts';
import type { Replicated } from '../../../src/peer/roles-world.ts';
import { hasData } from '../../../src/data/roles/roles-state.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { observeLoneServers, type LoneServersParts } from './lone-servers.ts';
import { RolesKeepers, type RolesKeepersParts } from './roles-keepers.ts';
import { rolesService, type RolesRequest } from './roles-service.ts';
import { writerOf, holdersOf } from '../../../src/ledger/volumes/holders.ts';
import { isAlive } from '../../../src/api/survival/live-copy.ts';
import { stillRunning } from '../../../src/data/live-copies/still-running.ts';

/** A switch may have to copy the whole database first. */
const SWITCH_MS = 6 * 3_600_000;
/** A promoted server first applies the writes that it has received. */
const OPEN_MS = 5 * 60_000;
/** An obstacle that passes within this time does not end a request. */
const OBSTACLE_MS = 20_000;
/** How long a switch waits for the follower to check its files. */
const CHECK_MS = 120_000;

type Parts = RolesKeepersParts &
  LoneServersParts & { readonly hasCopy: (volume: VolumeId, copy: string) => boolean };

/** Performs users' requests about followers, on the peer that must decide them. */
export class AgentReplicas implements Replicas {
  readonly #parts: Parts;
  readonly #keepers: RolesKeepers;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#keepers = new RolesKeepers(parts);
    observeLoneServers(parts);
  }

  serve(): void {
    serve(this.#parts.mesh, rolesService, (request, from) => this.#answer(request, from));
  }

  follow(): void {
    this.#keepers.follow();
  }

  async replicate(
    { app, volume }: VolumeRef,
    wish: Omit<Replication, 'secret'>,
    context: CommandContext,
  ): Promise<void> {
    const { localPeer } = this.#parts;
    const secret = localPeer.seal(app, SECRET_KEY, randomBytes(24).toString('hex'));
    await localPeer.command({ type: 'volume.replicate', app, volume, wish: { ...wish, secret } }, context);
  }

  switchTo({ app, volume }: VolumeRef, to: PeerId, mustBeDue?: () => Promise<void>): Promise<void> {
    return this.#promote(
      writerOf(this.#must({ app, volume }).volume),
      { do: 'switch', app, volume, to },
      to,
      mustBeDue,
    );
  }

  force({ app, volume }: VolumeRef, peer: PeerId): Promise<void> {
    return this.#promote(peer, { do: 'force', app, volume }, peer);
  }

  async #promote(
    decider: PeerId,
    request: RolesRequest,
    primary: PeerId,
    mustBeDue?: () => Promise<void>,
  ): Promise<void> {
    const { localPeer, mesh, closing } = this.#parts;
    if (
      decider !== localPeer.self &&
      !(await this.#when(() => this.#parts.state().connected.has(decider), OBSTACLE_MS))
    )
      throw this.#failure(request, `the agent on "${mesh.nameOf(decider)}" does not answer`);
    if (decider === localPeer.self) await this.#answer(request, decider, mustBeDue);
    else await askPeer(mesh, decider, rolesService, request, { withinMs: SWITCH_MS, signal: closing });
    const isOpen = (): boolean => {
      const { app, volume } = this.#must(request);
      return writerOf(volume) === primary && hasLeader(app, volume, localPeer.peers());
    };
    if (!(await this.#when(isOpen, OPEN_MS)))
      throw this.#failure(request, 'the new primary has not opened yet');
  }

  async #answer(
    request: RolesRequest,
    from: PeerId,
    mustBeDue?: () => Promise<void>,
  ): Promise<boolean | void> {
    if (request.do === 'check') return this.#checkFiles(request);
    if (request.do === 'switch') return this.#switch(request, request.to, mustBeDue);
    if (request.do === 'force') return this.#force(request);
    const found = this.#keepers.find(request);
    if (found?.base === request.base)
      this.#keepers.of(found).dispatch({ tag: 'message', from, message: request.message });
  }

  async #checkFiles(ref: VolumeRef): Promise<boolean> {
    const found = this.#must(ref);
    const dyno = this.#keepers.of(found).state?.server.dyno;
    await using driver = dyno == null ? null : this.#parts.openDriver(found, dyno);
    return (await driver?.checkFiles?.(CHECK_MS)) ?? false;
  }

  /** The roles mend a damaged follower before they switch to it, but only if they know of the damage. */
  async #checkFollower({ app, volume }: VolumeRef, to: PeerId): Promise<void> {
    const { localPeer, mesh, closing } = this.#parts;
    const request = { do: 'check', app, volume } as const;
    const { replication, roles } = this.#must(request).volume;
    if (replication?.engine !== 'postgresql' || roles?.follower?.peer !== to) return;
    const options = { withinMs: CHECK_MS, signal: closing };
    // If this fails, the old primary still checks its successor before it follows.
    const isDamaged = await askPeer(mesh, to, rolesService, request, options).catch(() => false);
    const isKnown = (): boolean => {
      const dynos = localPeer.peers().find(({ peer }) => peer === to)?.facts?.dynos ?? [];
      return dynos.some(
        ({ app: id, replica }) => id === app && (replica?.fault === 'damaged' || replica?.state === 'empty'),
      );
    };
    if (isDamaged === true && !(await this.#when(isKnown, OBSTACLE_MS)))
      throw this.#failure(request, "the follower's files are damaged");
  }

  async #switch(ref: VolumeRef, to: PeerId, mustBeDue?: () => Promise<void>): Promise<void> {
    await this.#checkFollower(ref, to);
    await mustBeDue?.();
    const keeper = this.#keepers.of(this.#must(ref));
    const isDone = (): boolean => writerOf(this.#must(ref).volume) === to;
    const obstacle = (): string | null => {
      if (isDone()) return null;
      return keeper.state?.target === to ? this.#obstacle(ref, to) : 'the roles were changed meanwhile';
    };
    const deadline = performance.now() + SWITCH_MS;
    keeper.dispatch({ tag: 'target', peer: to });
    try {
      while (!isDone()) {
        const isClear = await this.#when(() => obstacle() === null, OBSTACLE_MS);
        const hasNews =
          isClear && (await this.#when(() => isDone() || obstacle() !== null, deadline - performance.now()));
        if (!hasNews) throw this.#failure(ref, obstacle() ?? 'the follower did not catch up in time');
      }
    } finally {
      if (isDone() || keeper.state?.target === to) keeper.dispatch({ tag: 'target', peer: null });
    }
  }

  #obstacle(ref: VolumeRef, to: PeerId): string | null {
    const { localPeer } = this.#parts;
    const found = this.#must(ref);
    const peers = localPeer.peers();
    if (!hasLeader(found.app, found.volume, peers)) return 'the primary is not open';
    const { replica, crashes = 0 } =
      peers.find(({ peer }) => peer === to)?.facts?.dynos.find(({ app }) => app === ref.app) ?? {};
    if (crashes > 0 && (replica?.state ?? 'unknown') === 'unknown') return 'the follower keeps crashing';
    return replica?.problem ?? whyNotOn(localPeer.view(), peers, found, to);
  }

  async #force(ref: VolumeRef): Promise<void> {
    const keeper = this.#keepers.of(this.#must(ref));
    const { localPeer, hasCopy } = this.#parts;
    const isAble = (): boolean => {
      const { state } = keeper;
      const former = state?.votes.roles.former;
      if (former?.peer === localPeer.self) return hasCopy(ref.volume, former.copy);
      return (
        state !== null && seatAt(state.votes.roles, localPeer.self) !== undefined && hasData(state.server)
      );
    };
    if (!(await this.#when(isAble, OBSTACLE_MS)))
      throw this.#failure(ref, 'that host runs no server with a complete copy');
    using _ = await this.#stopOthers(this.#must(ref));
    keeper.dispatch({ tag: 'force' });
    await this.#when(() => writerOf(this.#must(ref).volume) === localPeer.self, OBSTACLE_MS);
  }

  /** A silent follower counts too, because someone may have promoted it. */
  async #stopOthers({ app, volume }: Replicated): Promise<Disposable> {
    const { localPeer } = this.#parts;
    using held = new DisposableStack();
    for (const { peer } of holdersOf(volume)) {
      if (isAlive(localPeer.peers(), peer)) continue;
      const { outcome } = held.use(await localPeer.oldHosts.stop(peer, [volume.id]));
      const host = localPeer.view().members.get(peer);
      // A primary in sync can acknowledge nothing without its follower.
      const mayWrite = peer === writerOf(volume) && volume.roles?.isInSync !== true;
      if (outcome === 'running' && mayWrite && host?.state === 'member')
        throw stillRunning(`"${app.name}"`, host.name);
    }
    return held.move();
  }

  #when(condition: () => boolean, withinMs: number): Promise<boolean> {
    return this.#parts.localPeer.when(condition, { withinMs, signal: this.#parts.closing });
  }

  #must(ref: VolumeRef): Replicated {
    const found = this.#keepers.find(ref);
    if (found === undefined) throw this.#failure(ref, 'it has no follower');
    return found;
  }

  #failure({ app }: VolumeRef, reason: string): PlatformError {
    const name = this.#parts.localPeer.view().apps.get(app)?.name ?? app;
    return new PlatformError('conflict', `Cannot change the primary of "${name}": ${reason}`, {
      hint: `See \`kith doctor\` and \`kith logs -a ${name}\``,
    });
  }
}
