import { hostname, networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { dequal } from 'dequal';
import { isRehearsal } from '../../../src/ledger/settings/standing.ts';
import { NO_WISH } from '../../../src/network/local-names/responder-state.ts';
import { portNamesOfApps, wishOn, type World } from '../../../src/peer/local-wish.ts';
import { isOut } from '../../../src/peer/membership-part.ts';
import { peerStatusesIn } from '../../../src/peer/peer-statuses.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { isMadeFrom } from '../../../src/peer/work.ts';
import { isLoopback } from '../../../src/place.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { LinkResponder } from './link-responder.ts';
import { findLinks } from './links.ts';
import { takenNames } from '../../../src/monitoring/problems/checks/names.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import type { Chores } from '../../lib/chores/chores.ts';

/** An interface may be created again with the same address, and a socket may have failed to open. */
const LOOK_EVERY_MS = 10_000;
/** The rate limit may hold an announcement for a second, and caches keep the old address for another. */
const MOVE_MS = 2_200;

type Parts = {
  readonly config: { readonly name: string; readonly host: string; readonly home?: readonly string[] | null };
  readonly own: { readonly names: readonly string[] };
  readonly loop: { readonly state: PeerState };
  readonly chores: Chores;
  readonly tasks: Tasks;
};

/** Answers for `APP.local` and `kith.local` on this host's networks. See src/network/local-names/responder.ts. */
export class LocalNames implements AsyncDisposable {
  readonly #parts: Parts;
  #responders: readonly LinkResponder[] = [];
  #linksFrom: readonly unknown[] = [];
  #stateFrom: readonly unknown[] = [];
  #wishesFrom: readonly unknown[] = [];
  #isOn = false;
  #isLeaving = false;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.chores.keep({
      name: 'find the networks for local names',
      watch: () => [this.#isOn],
      isDue: () => this.#isOn && !this.#isClosed,
      firstMs: LOOK_EVERY_MS,
      everyMs: LOOK_EVERY_MS,
      run: () => this.#followLinks(this.#isOn),
    });
  }

  /** Whether the name leads to this cluster, or will once it is probed. */
  answers(name: string): boolean {
    return this.#responders.some(({ state }) => (state.claims.get(name)?.phase.tag ?? 'taken') !== 'taken');
  }

  problems(): readonly Problem[] {
    const { name } = this.#parts.config;
    return this.#responders.flatMap(({ link, sockets, state }) => [
      ...takenNames(state, name),
      ...(sockets.isOpen || sockets.failure === null
        ? []
        : [problem('local_names_silent', { host: name, link: link.name, why: sockets.failure })]),
    ]);
  }

  /** Call after each change of state. */
  follow(): void {
    const { config, own, loop } = this.#parts;
    const { state } = loop;
    const { view } = state.fold;
    if (this.#isClosed || isLoopback(config.host) || config.home != null) return;
    const isOn = view.settings.has('local-names') && !isOut(state) && !isRehearsal(view);
    const linksFrom = [isOn, own.names, view.addresses];
    if (!isMadeFrom(this.#linksFrom, linksFrom)) this.#followLinks(isOn);
    this.#linksFrom = linksFrom;
    const stateFrom = [view, state.facts, state.own, state.verdictChanges, state.placeFrom];
    if (!isMadeFrom(this.#stateFrom, stateFrom)) this.#followWishes();
    this.#stateFrom = stateFrom;
  }

  /** Points the names at another host before this one stops, or ends them if there is none. */
  async leave(): Promise<void> {
    this.#isLeaving = true;
    this.#followWishes();
    const isMoving = this.#responders.some(({ state }) =>
      state.claims.values().some(({ phase, stale }) => phase.tag === 'held' && stale.length > 0),
    );
    if (isMoving) await sleep(MOVE_MS);
    await this[Symbol.asyncDispose]();
  }

  /** Keeps the names in caches, because the router goes on serving while the agent restarts. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#responders.map((responder) => responder.close()));
    this.#responders = [];
  }

  #followLinks(isOn: boolean): void {
    const { own, loop, tasks } = this.#parts;
    const { view } = loop.state.fold;
    const lasting = own.names.filter((address) => !view.addresses.has(address));
    const links = isOn ? findLinks(networkInterfaces(), lasting) : [];
    const before = this.#responders;
    // The peers' discovery already shows this part of the id to the network.
    const mark = loop.state.identity.cluster.slice(0, 10);
    // Section 8 of RFC 6762: probe again after any change of a link.
    this.#responders = links.map(
      (link) => before.find((old) => dequal(old.link, link)) ?? new LinkResponder(link, mark),
    );
    for (const old of before.filter((each) => !this.#responders.includes(each))) {
      if (!isOn) old.step({ tag: 'wish', wish: NO_WISH });
      tasks.run('close multicast sockets', () => old.close());
    }
    this.#open(this.#responders.filter((each) => !before.includes(each) || each.sockets.failure !== null));
    this.#isOn = isOn;
  }

  #open(responders: readonly LinkResponder[]): void {
    if (responders.length === 0) return;
    this.#parts.tasks.run('open multicast sockets', async () => {
      await Promise.all(responders.map(({ sockets }) => sockets.open()));
      if (this.#isClosed) return;
      this.#wishesFrom = [];
      this.#followWishes();
    });
  }

  #followWishes(): void {
    const { state } = this.#parts.loop;
    // A booting peer does not know the holders of floating addresses yet, and would draw all clients to itself.
    if (this.#responders.length === 0 || state.placeFrom !== null) return;
    const { view } = state.fold;
    const peers = peerStatusesIn(state).filter(({ peer }) => !this.#isLeaving || peer !== state.self);
    // Facts change with every dyno, and few of them matter here.
    const told = peers.map(({ peer, verdict, facts: of }) =>
      JSON.stringify([peer, verdict, of?.name, of?.hosts, of?.webPorts, of?.draining, of?.floating]),
    );
    const portNames = portNamesOfApps(view.apps);
    const from = [view.names, view.addresses, told.join(), portNames.join()];
    if (isMadeFrom(this.#wishesFrom, from)) return;
    this.#wishesFrom = from;
    const world: World = { view, portNames, self: state.self, peers, hostname: hostname() };
    for (const responder of this.#responders)
      if (responder.sockets.isOpen) responder.step({ tag: 'wish', wish: wishOn(responder.link, world) });
  }
}
