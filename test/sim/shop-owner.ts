import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { knownSlots } from '../../src/dynos/placement/wanted.ts';
import type { BlobId, OpId, ProcessType } from '../../src/ids.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { vectorOf } from '../../src/ledger/author-logs.ts';
import type { Command } from '../../src/ledger/command.ts';
import { newestReleases } from '../../src/ledger/releases/release-history.ts';
import type { Release } from '../../src/ledger/releases/release-types.ts';
import { isTestDyno } from '../../src/lib/names/test-dyno.ts';
import { releaseProblems } from '../../src/monitoring/problems/checks/work.ts';
import { holdOf, standingOf } from '../../src/ledger/outcomes/standing.ts';
import { FLAWS, MODES, SUBTLE_FLAWS, type FallbackStage } from './fallback-stage.ts';
import type { Random } from './random.ts';
import type { SimPeer } from './sim-peer.ts';

const TYPES = ['web', 'worker'] as ProcessType[];

/**
 * An owner who scales, sets vars, pushes and rolls back at any moment, at any host that knows of the earlier commands.
 * It remembers what it has asked for, and holds every peer to points 1 to 3 of `src/outcomes/rule.ts`.
 */
export class ShopOwner {
  readonly log: string[] = [];
  readonly #stage: FallbackStage;
  readonly #random: Random;
  readonly #hasMigrations: boolean;
  /** For each type that has come back from zero: the op, and the code that it may run since. */
  readonly #resumed = new Map<string, { readonly op: OpId; readonly codes: Set<string> }>();
  readonly #ops: OpId[] = [];
  /** The latest SECRET, unless a rollback has taken it back. */
  #secret: number | null = null;
  #hasStoppedWeb = false;
  #count = 1;

  constructor(stage: FallbackStage, random: Random, hasMigrations: boolean) {
    [this.#stage, this.#random, this.#hasMigrations] = [stage, random, hasMigrations];
    stage.check = (peer, app) => {
      this.#mustSpareOldCode(peer, app);
      this.#mustLetWebDecide(peer, app);
      this.#mustNotMigrateBack(peer, app);
    };
  }

  act(): void {
    const stage = this.#stage;
    const knowsAll = (peer: SimPeer) => peer.isRunning() && this.#ops.every((op) => hasApplied(peer, op));
    const at = this.#random.pick(stage.peers.filter(knowsAll));
    if (at === undefined) return;
    this.#count += 1;
    const app = stage.app(at, stage.id);
    const kind = this.#random.unit();
    if (kind < 0.3) this.#push(at, app);
    else if (kind < 0.65) this.#setVars(at);
    else if (kind < 0.9) this.#scale(at, app);
    else this.#rollBack(at, app);
  }

  /** Once all is calm, each dyno has the newest vars, unless web cannot work with them. Then Kith has said so. */
  mustHaveLastWord(): void {
    const stage = this.#stage;
    const app = stage.shop;
    const mode = MODES[app.config.get('MODE')?.value?.[0] ?? 0];
    const slots = [...stage.lives(), ...stage.routedLives()]
      .map(({ slot }) => slot)
      .filter((slot) => !isTestDyno(slot));
    const stale = slots.filter(
      (slot) => this.#secret !== null && stage.varOf(slot, 'SECRET') !== this.#secret,
    );
    if (stale.length === 0) return;
    const mayFail =
      mode === 'crash' ||
      mode === 'errors' ||
      (mode === 'worker' && this.#hasStoppedWeb) ||
      (this.#hasMigrations && stage.newest.status === 'failed');
    assert(mayFail, `${stale[0]?.slot} lacks the newest vars`);
    assert(
      releaseProblems(app).some(({ why }) => why?.includes('SECRET')),
      'No problem names the var that is not in use',
    );
  }

  #push(at: SimPeer, app: App): void {
    const flaw = this.#random.chance(0.3) ? 'good' : this.#random.pick([...FLAWS, ...SUBTLE_FLAWS]);
    const code = `${flaw} ${this.#count}`;
    const id = createHash('sha256').update(code).digest('hex') as BlobId;
    for (const peer of this.#stage.peers) {
      peer.disk.blobs.add(id);
      peer.dispatch({ tag: 'blobs', held: [...peer.disk.blobs].sort() });
    }
    const processTypes = { web: code, worker: code, ...(this.#hasMigrations && { release: code }) };
    const slug = { ...newestReleases(app).next().value!.slug!, id, processTypes };
    for (const { codes } of this.#resumed.values()) codes.add(code);
    this.#send(at, `push ${code}`, { type: 'release.deploy', app: app.id, slug, description: code });
  }

  #setVars(at: SimPeer): void {
    const mode = this.#random.chance(0.5) ? 0 : this.#random.int(0, MODES.length - 1);
    const config = { MODE: Uint8Array.of(mode), SECRET: Uint8Array.of(this.#count) };
    const op = this.#send(at, `set ${MODES[mode]}`, { type: 'config.patch', app: this.#stage.id, config });
    if (op !== undefined) this.#secret = this.#count;
  }

  #scale(at: SimPeer, app: App): void {
    const type = this.#random.pick(TYPES)!;
    const isUp = app.formation.get(type)?.quantity === 0;
    const quantity = isUp ? this.#random.int(1, 2) : 0;
    // The code whose release command has not finished may yet be discarded.
    const unsettled = newestReleases(app).toArray();
    const last = unsettled.findIndex(
      ({ status, standsIn }) => status === 'succeeded' && standsIn === undefined,
    );
    const codes = new Set(
      unsettled
        .slice(0, last + 1)
        .filter((each) => each.standsIn === undefined)
        .map(codeOf),
    );
    const op = this.#send(at, `scale ${type}=${quantity}`, {
      type: 'formation.scale',
      app: app.id,
      updates: [{ type, quantity }],
    });
    if (op !== undefined && isUp) this.#resumed.set(type, { op, codes });
    this.#hasStoppedWeb ||= type === 'web';
  }

  #rollBack(at: SimPeer, app: App): void {
    const target = this.#random.pick(
      [...app.releases.values()].filter(({ slug, status }) => slug && status === 'succeeded'),
    )!;
    for (const { codes } of this.#resumed.values()) codes.add(codeOf(target));
    const op = this.#send(at, `rollback ${target.label}`, {
      type: 'release.rollback',
      app: app.id,
      to: target.id,
    });
    if (op !== undefined) this.#secret = null;
  }

  /** Returns the write's last op. Without an answer, a person looks at the host to learn whether the write was made. */
  #send(at: SimPeer, text: string, command: Command): OpId | undefined {
    const stage = this.#stage;
    const request = `owner-${this.#count}`;
    const { run } = at;
    const result = stage.ask(at, command, request);
    stage.until('an answer', () => result() !== null || at.run !== run || !at.isRunning(), 600_000);
    const answer = result();
    if (answer === null) {
      stage.until('the host is back', () => at.isRunning(), 600_000);
      return this.#send(at, text, command);
    }
    const op = answer.ok ? answer.ops.at(-1) : undefined;
    if (op !== undefined) this.#ops.push(op);
    this.log.push(
      `${Math.round(stage.sim.clock.now / 1_000)} s, ${at.name}: ${text}${op ? '' : ' (refused)'}`,
    );
    return op;
  }

  #mustSpareOldCode(peer: SimPeer, app: App): void {
    for (const slot of knownSlots(peer.state.fold.view, app).flatMap((each) =>
      [each, each.fallback ?? []].flat(),
    )) {
      const resumed = this.#resumed.get(slot.type);
      if (resumed === undefined || !hasApplied(peer, resumed.op)) continue;
      assert(resumed.codes.has(slot.command), `${peer.name} brings ${slot.type} back with "${slot.command}"`);
    }
  }

  #mustLetWebDecide({ name }: SimPeer, app: App): void {
    const held = app.heldBack && app.releases.get(app.heldBack);
    const fallback = held?.fallback && app.releases.get(held.fallback);
    if (!held || !fallback || standingOf(held) !== 'held' || codeOf(held) !== codeOf(fallback)) return;
    assert(
      holdOf(held)?.type === 'web' || this.#hasStoppedWeb,
      `${name} takes ${held.label} back for its worker`,
    );
  }

  /** A change of config never runs the release command of code that is older than the last deploy. */
  #mustNotMigrateBack({ name, releaseRuns }: SimPeer, app: App): void {
    const release = app.releases.get(releaseRuns.at(-1)?.release as Release['id']);
    if (release?.cause !== 'config' || release.parents.length > 1) return;
    const deploy = newestReleases(app).find(
      ({ number, cause, status }) => number < release.number && cause !== 'config' && status === 'succeeded',
    );
    assert(
      deploy?.cause === 'merge' || codeOf(deploy!) === codeOf(release),
      `${name} migrates with ${codeOf(release)}`,
    );
  }
}

function codeOf({ slug }: Release): string {
  return slug?.processTypes['web'] ?? '';
}

function hasApplied({ state, disk }: SimPeer, op: OpId): boolean {
  const stored = disk.get(op)?.op;
  return (
    stored !== undefined && (vectorOf(state.logs)[`${stored.author}/${stored.epoch}`] ?? -1) >= stored.seq
  );
}
