import dnsPacket, { type Answer, type Packet } from 'dns-packet';
import type { PeerFacts, Verdict } from '../../../src/facts.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { parseMessage } from '../../../src/network/local-names/messages.ts';
import { nextWakeOf, stepResponder } from '../../../src/network/local-names/responder.ts';
import {
  createResponder,
  type Responder,
  type ResponderEvent,
} from '../../../src/network/local-names/responder-state.ts';
import { wishOn, type World } from '../../../src/peer/local-wish.ts';
import type { Place } from '../../../src/place.ts';
import { nextRandom } from '../../../src/prng.ts';

export type Sent = {
  readonly at: number;
  readonly from: string;
  readonly to?: Place | undefined;
  readonly packet: Packet;
};
type Delivery = { readonly at: number; readonly deliver: () => void };
type Cached = {
  readonly name: string;
  readonly type: string;
  readonly address: string;
  readonly at: number;
  endsAt: number;
};

export type SimHost = {
  readonly address: string;
  readonly cluster: string;
  /** Null while the host is off. */
  responder: Responder | null;
  /** Packets pass only between equal sides. The laptop hears all. */
  side: number;
  facts: Partial<PeerFacts>;
};

/** One network with real packets and a virtual clock: Kith's hosts, and a laptop whose cache follows RFC 6762. */
export class HomeNetwork {
  now = 0;
  loss = 0;
  apps = ['blog'];
  addresses: World['view']['addresses'] = new Map();
  readonly hosts: SimHost[] = [];
  readonly sent: Sent[] = [];
  #queue: Delivery[] = [];
  #cache: Cached[] = [];
  #random: number;

  constructor(seed: number, hosts = 1) {
    this.#random = seed;
    for (let count = 0; count < hosts; count += 1) this.add();
    for (const host of this.hosts) this.boot(host);
    this.tellAll();
  }

  draw(): number {
    const { value, state } = nextRandom(this.#random);
    this.#random = state;
    return value;
  }

  add(cluster = 'ours'): SimHost {
    const host = { address: `10.0.0.${this.hosts.length + 1}`, cluster, responder: null, side: 0, facts: {} };
    this.hosts.push(host);
    return host;
  }

  boot(host: SimHost): void {
    host.responder = createResponder(host.cluster, Math.floor(this.draw() * 2 ** 32));
  }

  /** Lets a host learn which peers it reaches. */
  tell(host: SimHost): void {
    const peers = this.hosts
      .filter(({ cluster }) => cluster === host.cluster)
      .map(({ address, responder, side, facts }) => ({
        peer: address as PeerId,
        verdict: (responder !== null && side === host.side ? 'alive' : 'down') as Verdict,
        facts: {
          peer: address,
          name: `host${address.at(-1)}`,
          hosts: [address],
          webPorts: [],
          draining: false,
          ...facts,
        } as PeerFacts,
      }));
    const view = {
      names: new Map(this.apps.map((name) => [name, name as AppId])),
      addresses: this.addresses,
    };
    const link = { name: 'eth0', networks: [`${host.address}/24`, 'fd00::1/64'] };
    this.#step(host, {
      tag: 'wish',
      wish: wishOn(link, { view, self: host.address as PeerId, peers, hostname: 'pi' }),
    });
  }

  tellAll(withinMs = 0): void {
    for (const host of this.hosts) this.#later(this.draw() * withinMs, () => this.tell(host));
  }

  /** Sends a packet from another device. */
  inject(packet: Packet | Uint8Array, from: Place = { host: '10.0.0.99', port: 5_353 }): void {
    this.#spread(packet instanceof Uint8Array ? packet : dnsPacket.encode(packet), from, null);
  }

  /** Returns what the hosts sent meanwhile. */
  run(ms: number): readonly Sent[] {
    const [end, before] = [this.now + ms, this.sent.length];
    for (;;) {
      const wakes = this.hosts.map(({ responder }) =>
        responder === null ? Infinity : nextWakeOf(responder),
      );
      const at = Math.min(...wakes, ...this.#queue.map((each) => each.at));
      if (at > end) break;
      this.now = Math.max(this.now, at);
      const due = this.#queue.filter((each) => each.at <= at);
      this.#queue = this.#queue.filter((each) => each.at > at);
      for (const { deliver } of due) deliver();
      for (const [index, host] of this.hosts.entries()) {
        if (wakes[index] !== at) continue;
        this.#step(host, { tag: 'wake' });
        if (host.responder !== null && nextWakeOf(host.responder) <= this.now)
          throw new Error(`The timer of host ${index} stays overdue`);
      }
    }
    this.now = end;
    return this.sent.slice(before);
  }

  cached(name: string): readonly string[] {
    return this.#cache
      .filter((each) => each.name === name && each.endsAt > this.now)
      .map(({ address }) => address);
  }

  /** Asks only if the cache has no answer. */
  resolve(name: string): readonly string[] {
    if (this.cached(name).length > 0) return this.cached(name);
    this.inject({ questions: [{ name, type: 'A' }] });
    this.run(1_100);
    return this.cached(name);
  }

  phases(name: string): readonly (string | undefined)[] {
    return this.hosts.flatMap(({ responder }) =>
      responder === null ? [] : [responder.claims.get(name)?.phase.tag],
    );
  }

  #step(host: SimHost, event: ResponderEvent): void {
    if (host.responder === null) return;
    const { state, effects } = stepResponder(host.responder, event, this.now);
    host.responder = state;
    for (const { bytes, to } of effects) {
      const packet = dnsPacket.decode(Buffer.from(bytes));
      this.sent.push({ at: this.now, from: host.address, to, packet });
      if (to !== undefined) continue;
      this.#spread(bytes, { host: host.address, port: 5_353 }, host.side);
      if (packet.type === 'response' && this.draw() >= this.loss)
        for (const record of packet.answers ?? []) this.#store(record);
    }
  }

  #spread(bytes: Uint8Array, from: Place, side: number | null): void {
    const message = parseMessage(bytes);
    for (const host of this.hosts) {
      if (message === null || (side !== null && host.side !== side) || this.draw() < this.loss) continue;
      this.#later(1 + this.draw() * 10, () => this.#step(host, { tag: 'heard', message, from }));
    }
  }

  /** Sections 10.1 and 10.2. */
  #store(record: Answer): void {
    if (record.type !== 'A' && record.type !== 'AAAA') return;
    const { name, type, data: address, ttl = 0, flush } = record;
    const { now } = this;
    for (const old of this.#cache.filter((each) => each.name === name && each.type === type)) {
      const isEnded = ttl === 0 ? old.address === address : flush === true && old.at <= now - 1_000;
      if (isEnded) old.endsAt = Math.min(old.endsAt, now + 1_000);
    }
    if (ttl === 0) return;
    this.#cache = this.#cache.filter((old) => old.name !== name || old.address !== address);
    this.#cache.push({ name, type, address, at: now, endsAt: now + ttl * 1_000 });
  }

  #later(ms: number, deliver: () => void): void {
    this.#queue.push({ at: this.now + Math.round(ms), deliver });
  }
}
