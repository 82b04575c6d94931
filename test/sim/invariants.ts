import { phaseOf } from '../../src/dynos/life/life.ts';
import { addonDuties } from '../../src/ledger/addons/addon-work.ts';
import type { AppId, OpId, SlotKey } from '../../src/ids.ts';
import { findAddonById, liveAddons } from '../../src/ledger/addons/attachments.ts';
import { rangesMissing, vectorOf } from '../../src/ledger/author-logs.ts';
import { dutiesIn } from '../../src/ledger/areas.ts';
import { targetsLeft } from '../../src/ledger/pipelines/pipeline-duties.ts';
import { dueReleases } from '../../src/ledger/releases/release-status.ts';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { isRemoved } from '../../src/peer/membership-part.ts';
import { routerPlaces } from '../../src/peer/routes/reach.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import { wantedSlots } from '../../src/dynos/placement/wanted.ts';
import { configProblems, formationProblems, slugProblems } from './ledger-oracle.ts';
import type { SimProvider } from './sim-addons.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Workload } from './workload.ts';
import { ChunkedMap } from '../../src/lib/collections/chunked-map.ts';

/** Checks the invariants that must hold once the cluster has recovered. Returns the violations. */
export function unsettled(peers: readonly SimPeer[], workload: Workload, provider: SimProvider): string[] {
  const problems: string[] = [];
  const [first] = peers;
  if (first === undefined) return problems;
  const vector = vectorOf(first.state.logs);
  const acknowledged = workload.acknowledged();
  for (const peer of peers) {
    const { view } = peer.state.fold;
    const own = vectorOf(peer.state.logs);
    if (rangesMissing(vector, own).length + rangesMissing(own, vector).length > 0) {
      problems.push(`${peer.name} and ${first.name} hold different ops`);
    }
    for (const op of acknowledged) {
      if (!peer.disk.has(op)) problems.push(`${peer.name} lacks the acknowledged op ${op}`);
    }
    if (view.waiting > 0) problems.push(`${peer.name}: ${view.waiting} ops wait for parents`);
    if (view.quarantined.size > 0) problems.push(`${peer.name}: ${view.quarantined.size} ops quarantined`);
    for (const id of view.names.values()) {
      const app = view.apps.get(id);
      if (app !== undefined && app.heads.length > 1)
        problems.push(`${peer.name}: ${app.name} has ${app.heads.length} heads`);
      for (const release of app === undefined ? [] : dueReleases(app))
        problems.push(`${peer.name}: ${release.label} of ${app?.name} is pending`);
    }
    for (const other of peers) {
      const verdict = verdictOf(peer.state.membership, other.peer);
      if (verdict !== 'alive') problems.push(`${peer.name} sees ${other.name} as ${verdict}`);
    }
    for (const { key } of addonDuties(view)) problems.push(`${peer.name}: add-on ${key} is unsettled`);
    for (const promotion of view.promotions.values()) {
      const left = targetsLeft(view, promotion).length;
      if (left > 0) problems.push(`${peer.name}: ${left} targets of ${promotion.promotion} have no release`);
    }
    if (peer.state.pending.size > 0)
      problems.push(`${peer.name}: ${peer.state.pending.size} commands are pending`);
  }
  return [
    ...problems,
    ...unanswered(workload),
    ...unmet(peers),
    ...unshared(peers),
    ...orphans(first, provider),
  ];
}

/** Every command must get a result or an error, unless the agent that received it has exited. */
function unanswered(workload: Workload): string[] {
  return [...workload.asked.values()]
    .filter(({ at, run, result }) => result === null && at.isRunning() && at.run === run)
    .map(({ at, command }) => `${at.name} has not answered ${command.type}`);
}

/**
 * Add-ons that exist at the provider but not in the ledger, or the reverse. A removed peer's writes are void, so its
 * requests to the provider cannot be checked.
 */
function orphans({ state }: SimPeer, { resources }: SimProvider): string[] {
  const { view } = state.fold;
  const live = new Set(liveAddons(view).map(({ id }) => id));
  const hasOutcasts = [...view.members.values()].some((member) => member.state === 'removed');
  const left = hasOutcasts
    ? []
    : [...resources].filter((id) => !live.has(id) && findAddonById(view, id) !== null);
  const lost = hasOutcasts ? [] : [...live].filter((id) => !resources.has(id));
  return [
    ...left.map((id) => `the provider has add-on ${id}, which is deprovisioned`),
    ...lost.map((id) => `the provider has no add-on ${id}`),
  ];
}

/** Duties that do not have exactly one owner, or that a peer still holds although they are no longer due. */
function unshared(peers: readonly SimPeer[]): string[] {
  const [first] = peers;
  const due = new Set(first === undefined ? [] : dutiesIn(first.state.fold.view).map(({ key }) => key));
  const held = peers.flatMap((peer) => peer.duties.map(({ key }) => ({ key, name: peer.name })));
  const holders = Map.groupBy(held, ({ key }) => key);
  const problems = held
    .filter(({ key }) => !due.has(key))
    .map(({ key, name }) => `${name} holds duty ${key}, which is not due`);
  for (const key of due) {
    const names = (holders.get(key) ?? []).map(({ name }) => name);
    if (names.length !== 1) problems.push(`${key} is done by [${names.join(', ')}]`);
  }
  return problems;
}

/** Slots that do not have exactly one dyno, up, at the wanted generation. */
function unmet(peers: readonly SimPeer[]): string[] {
  const problems: string[] = [];
  const running = new Map<SlotKey, string[]>();
  for (const peer of peers) {
    for (const { life, isUp } of peer.runtime.processes.values()) {
      const known = peer.state.dynos.get(life.dyno);
      if (known === undefined)
        problems.push(`${peer.name}: runs ${life.slot.slot}, which its agent does not know`);
      const state = isUp && known !== undefined ? phaseOf(known) : 'starting';
      // A stopping dyno is no longer routed to, but takes 30 s to exit if it ignores SIGTERM.
      if (known !== undefined && phaseOf(known) === 'stopping') continue;
      const list = running.get(life.slot.slot) ?? [];
      running.set(life.slot.slot, [...list, `${peer.name}:${state}:${life.slot.generation}`]);
    }
  }
  const wanted = wantedSlots((peers[0] as SimPeer).state.fold.view);
  for (const { slot, generation } of wanted) {
    const found = running.get(slot) ?? [];
    running.delete(slot);
    if (found.length === 1 && found[0]?.endsWith(`:up:${generation}`)) continue;
    problems.push(`${slot} wants one at ${generation}, has [${found.join(', ')}]`);
  }
  for (const [slot, found] of running) problems.push(`${slot} is not wanted, but runs: ${found.join(', ')}`);
  return problems;
}

/** Removed peers that still act as members. */
export function haunting(peers: readonly SimPeer[]): string[] {
  const outcasts = peers.filter((peer) => peer.standing === 'removed' && peer.isRunning());
  return outcasts.flatMap((peer) => {
    if (!isRemoved(peer.state)) return [`${peer.name} does not know that it was removed`];
    const { size } = peer.runtime.processes;
    return size === 0 ? [] : [`${peer.name} was removed and runs ${size} dynos`];
  });
}

/** Routers whose last route table does not list exactly the dynos that are up and listening. */
export function misrouted(peers: readonly SimPeer[], checked = peers): string[] {
  const wanted = listening(peers);
  return checked.flatMap((peer) => {
    if (peer.routesOf === null) return [`${peer.name} has announced no routes`];
    const { apps, ports } = routeTable(peer.routesOf, 1, { domain: null, internalHost: null });
    const routed = [
      ...Object.values(apps).flatMap((app) => app.up.map(({ dyno }) => `web ${dyno}`)),
      ...Object.entries(ports).flatMap(([number, port]) => [
        `${number} ${port.app} ${port.type}`,
        ...port.up.map(({ dyno }) => `${number} ${dyno}`),
      ]),
    ];
    const isRight = routed.length === wanted.size && routed.every((route) => wanted.has(route));
    return isRight ? [] : [`${peer.name} has routes [${routed.join()}], expected [${[...wanted].join()}]`];
  });
}

/** Pairs of peers that could be connected but are not, and routes to outdated addresses. */
export function apart(peers: readonly SimPeer[], checked = peers): string[] {
  return checked.flatMap((peer) =>
    peers
      .filter((other) => other !== peer)
      .flatMap((other) => {
        const facts = peer.state.facts.get(other.peer);
        const [first] = facts === undefined ? [] : routerPlaces(peer.state, facts);
        const names = `${peer.name} and ${other.name}`;
        if (!peer.state.connected.has(other.peer)) return [`${names} have no link`];
        return first?.host === other.address ? [] : [`${names}: routes lead to ${first?.host}`];
      }),
  );
}

/** The expected routes: every internal port, and every dyno behind an internal port or HTTP. */
function listening(peers: readonly SimPeer[]): ReadonlySet<string> {
  const lives = peers
    .flatMap((peer) => [...peer.state.dynos.values()])
    .filter((life) => life.slot.listens && phaseOf(life) === 'up');
  const web = lives.filter(({ slot }) => slot.type === 'web').map(({ dyno }) => `web ${dyno}`);
  const open = [...(peers[0]?.state.fold.view.ports ?? [])].flatMap(([number, { app, type }]) => [
    `${number} ${app} ${type}`,
    ...lives
      .filter(({ slot }) => slot.app === app && slot.type === type)
      .map(({ dyno }) => `${number} ${dyno}`),
  ]);
  return new Set([...web, ...open]);
}

/** Checks the folded views, once every peer has every op. */
export function misread(peers: readonly SimPeer[], workload: Workload): string[] {
  const problems = differences(peers);
  const [first] = peers;
  if (first === undefined) return problems;
  const { view, state, membership } = first.state.fold;
  for (const op of workload.acknowledged()) {
    const stored = first.disk.get(op)?.op;
    const app = (stored?.body as { app?: string } | undefined)?.app;
    if (stored?.kind !== 'release' || app === undefined) continue;
    // A removed peer's ops after the cutoff count only if other peers built on them.
    const cut = membership.cuts.get(stored.author);
    if (cut !== undefined && stored.seq > (cut[stored.epoch] ?? -1)) continue;
    const isShown = state.apps.get(app as AppId)?.releases.byOp.get(op as OpId);
    if (isShown === undefined) problems.push(`the acknowledged release ${op} is missing from the view`);
  }
  const live = [...view.apps.values()].filter((app) => !app.destroyed);
  if (new Set(live.map(({ name }) => name)).size !== live.length || live.length !== view.names.size)
    problems.push('two apps have the same name');
  const addonNames = liveAddons(view).map(({ name }) => name);
  if (new Set(addonNames).size !== addonNames.length) problems.push('two add-ons have the same name');
  const { held } = first.state.fold.standing;
  for (const app of live) {
    problems.push(...configProblems(app, first.disk), ...slugProblems(app, first.disk));
    problems.push(...formationProblems(app, first.disk, (op) => held.has(op as OpId)));
  }
  return problems;
}

/** The same ops must produce the same view on every peer. */
export function differences(peers: readonly SimPeer[]): string[] {
  const texts = peers.map((peer) => canonical(peer.state.fold.view));
  return peers.flatMap((peer, i) =>
    texts[i] === texts[0] ? [] : [`${peer.name} folds the same ops differently from ${peers[0]?.name}`],
  );
}

/** Serialises a view with maps sorted by key, so that equal views give equal strings. */
export function canonical(value: unknown): string {
  return JSON.stringify(value, (_key, part: unknown) => {
    if (part instanceof Map || part instanceof ChunkedMap)
      return [...part].sort(([a], [b]) => (String(a) < String(b) ? -1 : 1));
    if (part instanceof Set) return [...part].map(String).sort((a, b) => (a < b ? -1 : 1));
    if (part instanceof Uint8Array) return Buffer.from(part).toString('hex');
    return part;
  });
}
