import { createHash } from 'node:crypto';
import type { ClusterId, Epoch, PeerId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { StoredOp } from '../../src/ledger/op.ts';
import { createSigner } from '../../src/ledger/signing.ts';
import { createPeer, type PeerBoot } from '../../src/peer/create.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import type { PeerEvent } from '../../src/peer/events.ts';
import { nextWake, stepPeer } from '../../src/peer/step-peer.ts';
import type { PeerMessage } from '../../src/peer/messages.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { PeerFacts } from '../../src/facts.ts';
import { deltaBetween } from '../../src/hosts/deltas/delta.ts';

export const CLUSTER = 'c'.repeat(26) as ClusterId;
const NOON = 1_700_000_000_000;

export type EffectOf<Tag extends PeerEffect['tag']> = Extract<PeerEffect, { tag: Tag }>;

/** A peer state machine with a clock that the test controls and a store that never fails. */
export class Bench {
  mono = 0;
  state: PeerState;
  effects: PeerEffect[] = [];
  readonly stored: StoredOp[] = [];
  readonly #commands = new Map<string, number>();

  constructor(n: number, boot: Partial<PeerBoot> = {}, incarnation = 1, run = `run of ${n}`) {
    const addrs = { mesh: [`/ip4/127.0.0.${n}/tcp/1`], api: `a${n}:1`, http: 'h:1', proxy: `127.0.0.${n}:9` };
    const first = createPeer(
      {
        signer: createSigner(createHash('sha256').update(`peer ${n}`).digest()),
        cluster: CLUSTER,
        incarnation,
        run,
        name: `p${n}`,
        version: '1',
        arch: 'x64',
        runtime: 'process',
        isolation: 'none',
        labels: {},
        addrs,
        hosts: [`127.0.0.${n}`],
        capacity: { memoryMiB: 8_192, cpus: 2 },
      },
      {
        seed: n,
        epoch: 'abcdefghijklmnop'.slice(n).padEnd(16, 'z') as Epoch,
        ops: [],
        addresses: new Map(),
        adopted: [],
        blobs: [],
        ...boot,
      },
      this.now(),
    );
    this.state = first.state;
    this.#take(first.effects);
  }

  get id(): PeerId {
    return this.state.self;
  }

  now(): { mono: number; wall: number } {
    return { mono: this.mono, wall: NOON + Math.floor(this.mono) };
  }

  /** Applies one event and returns its effects. */
  step(event: PeerEvent): PeerEffect[] {
    const next = stepPeer(this.state, event, this.now());
    this.state = next.state;
    this.#take(next.effects);
    return [...next.effects];
  }

  hear(from: Bench, message: PeerMessage): PeerEffect[] {
    return this.step({ tag: 'message', from: from.id, message });
  }

  /** A repeated id would be a repeated request, so only the first command of a type is named after it. */
  command(command: Command, given?: string): PeerEffect[] {
    const count = this.#commands.get(command.type) ?? 0;
    this.#commands.set(command.type, count + 1);
    const id = given ?? (count === 0 ? command.type : `${command.type} ${count}`);
    return this.step({ tag: 'command', id, command, context: { user: 'ann@example.com', request: null } });
  }

  /** Advances the clock, waking the state machine at the times it requests. */
  run(ms: number): PeerEffect[] {
    const until = this.mono + ms;
    const from = this.effects.length;
    for (let wakes = 0; nextWake(this.state) <= until; wakes += 1) {
      if (wakes > 100_000) throw new Error('The state machine never sleeps');
      this.mono = Math.max(this.mono, nextWake(this.state));
      this.step({ tag: 'wake' });
    }
    this.mono = until;
    return this.effects.slice(from);
  }

  #take(effects: readonly PeerEffect[]): void {
    this.effects.push(...effects);
    for (const effect of effects) if (effect.tag === 'persist') this.stored.push(...effect.ops);
  }
}

export function only<Tag extends PeerEffect['tag']>(
  effects: readonly PeerEffect[],
  tag: Tag,
): EffectOf<Tag>[] {
  return effects.filter((effect): effect is EffectOf<Tag> => effect.tag === tag);
}

/** A message that carries a peer's whole facts. */
export function wholeFacts(facts: PeerFacts): PeerMessage & { t: 'facts-delta' } {
  return { t: 'facts-delta', delta: deltaBetween(null, facts) };
}

/** Messages sent to one peer, excluding those of the failure detector. */
export function sentTo(effects: readonly PeerEffect[], to: Bench): PeerMessage[] {
  return only(effects, 'send')
    .filter((effect) => effect.to === to.id && effect.message.t !== 'swim')
    .map(({ message }) => message);
}

/** A ledger in which the first peer has founded a cluster and admitted the others. */
export function foundingOps(count: number): readonly StoredOp[] {
  const founder = new Bench(1);
  founder.command({
    type: 'cluster.found',
    name: 'test',
    peer: founder.id,
    caCert: '',
    caKey: new Uint8Array(),
    key: 'k',
  });
  const ids = Array.from({ length: count - 1 }, (_, i) => new Bench(i + 2).id);
  for (const peer of ids) founder.command({ type: 'member.admit', peer, invite: null, name: 'x' });
  return founder.stored;
}

/** Creates `count` unconnected members with the same ledger. */
export function benches(count: number): Bench[] {
  const ops = foundingOps(count);
  return Array.from({ length: count }, (_, i) => new Bench(i + 1, { ops }));
}

/** Makes two peers see each other as connected and alive. */
export function meet(a: Bench, b: Bench): void {
  for (const [self, other] of [
    [a, b],
    [b, a],
  ] as const) {
    self.step({ tag: 'connected', peer: other.id });
    const rumours = [{ peer: other.id, incarnation: 1, state: 'alive', by: other.id }] as const;
    self.hear(other, { t: 'swim', message: { t: 'ping', n: 1, rumours, evidence: [] } });
  }
}
