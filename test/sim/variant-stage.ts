import { hash } from 'node:crypto';
import { expect } from 'vitest';
import { missingVariants, type MissingVariant } from '../../src/deploys/variants/plan-variants.ts';
import { stepMaker, type DueSince, type MakerEffect } from '../../src/deploys/variants/step-maker.ts';
import type { BlobId } from '../../src/ids.ts';
import { variantKey } from '../../src/ledger/releases/variants.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const BUILD_SECONDS = 20;

type Maker = { since: DueSince; job: MakerEffect | null; secondsLeft: number };

/** One PC and two Pis, which make variants as `agent/deploys/builds/variants/follow-variants.ts` does. */
export class VariantStage extends Stage {
  /** The host of each build that has begun. */
  readonly builders: SimPeer[] = [];
  failsBuilds = false;
  /** How much faster the pauses between attempts pass. */
  haste = 1;
  readonly #makers = new Map<string, Maker>();
  /** The slug that each variant was made from. */
  readonly #madeFrom = new Map<BlobId, BlobId>();

  constructor(seed = 1) {
    super(3, seed);
    for (const pi of this.peers.slice(1)) {
      pi.crash('power-off');
      pi.arch = 'arm64';
      pi.start();
    }
    this.run(30_000);
  }

  missing(at: SimPeer): readonly MissingVariant[] {
    const { view } = at.state.fold;
    return missingVariants(view, peerStatusesIn(at.state), [...view.apps.values()]);
  }

  work(seconds: number): void {
    for (let left = seconds; left > 0; left -= 1) {
      this.run(1_000);
      for (const peer of this.peers.filter((each) => each.isRunning())) {
        if (peer.state.placeFrom === null) this.#step(peer);
        this.#check(peer);
      }
    }
  }

  /** The invariant: every dyno runs the code of its release, built for its host. */
  #check(peer: SimPeer): void {
    for (const { slot } of peer.state.dynos.values()) {
      const source = peer.arch === 'x64' ? slot.slug : this.#madeFrom.get(slot.slug);
      expect(source).toBe(this.app(peer, slot.app).releases.get(slot.release)?.slug?.id);
    }
  }

  #step(peer: SimPeer): void {
    const run = `${peer.name} ${peer.run}`;
    const maker = this.#makers.get(run) ?? { since: new Map(), job: null, secondsLeft: 0 };
    this.#makers.set(run, maker);
    if (maker.job !== null) {
      if ((maker.secondsLeft -= 1) > 0) return;
      this.#finish(peer, maker.job);
      maker.job = null;
      return;
    }
    const step = stepMaker(maker.since, this.missing(peer), peer.peer, peer.now().mono * this.haste);
    maker.since = step.state;
    for (const job of step.effects) {
      this.do(peer, job.record);
      if (job.record.attempt.failure !== null) continue;
      Object.assign(maker, { job, secondsLeft: BUILD_SECONDS });
      this.builders.push(peer);
    }
  }

  #finish(peer: SimPeer, { missing: { app, slug, arch }, record }: MakerEffect): void {
    if (this.failsBuilds) {
      const failure = { reason: 'no compiler', isFinal: false };
      this.do(peer, { ...record, attempt: { ...record.attempt, failure } });
      return;
    }
    const id = hash('sha256', `${slug.id} ${peer.name}`) as BlobId;
    this.#madeFrom.set(id, slug.id);
    peer.disk.blobs.add(id);
    peer.dispatch({ tag: 'blobs', held: [...peer.disk.blobs].sort() });
    const variant = { id, bytes: 1, arch, layers: [], processTypes: slug.processTypes };
    this.do(peer, { type: 'variant.set', app: app.id, key: variantKey(slug), variant });
  }
}
