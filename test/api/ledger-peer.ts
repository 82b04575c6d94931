import { randomBytes, randomUUID } from 'node:crypto';
import { PassThrough, Readable, type Duplex } from 'node:stream';
import { Changes } from '../../agent/lib/waiting/changes.ts';
import { PlatformError } from '../../src/errors.ts';
import type { DynoUsage } from '../../src/lib/reports/dyno-usage.ts';
import type { PeerFacts } from '../../src/facts.ts';
import type { AddressCheck } from '../../src/network/floating/must-be-free.ts';
import type { AppId, ClusterId, DynoId, Epoch, OpId, PeerId } from '../../src/ids.ts';
import { appendDrafts, emptyLogs } from '../../src/ledger/author-logs.ts';
import type { Command, CommandContext } from '../../src/ledger/command.ts';
import type { FolderCheck } from '../../src/interfaces/host-folders.ts';
import { decide } from '../../src/ledger/decide.ts';
import { applyOps, emptyFold } from '../../src/ledger/fold.ts';
import type { Op, StoredOp } from '../../src/ledger/op.ts';
import type { Hlc } from '../../src/ledger/hlc.ts';
import { createSigner } from '../../src/ledger/signing.ts';
import type { View } from '../../src/ledger/view.ts';
import type {
  Collected,
  DynoPlace,
  OneOff,
  OneOffRequest,
  LocalPeer,
  PeerStatus,
} from '../../src/interfaces/local-peer.ts';
import type { ExecSpec } from '../../src/interfaces/runtime.ts';
import { frameEcho } from './frame-echo.ts';
import type { Unplaced } from '../../src/dynos/placement/types.ts';
import type { Examination } from '../../src/monitoring/problems/problem-types.ts';
import { FORMAT } from '../../src/ledger/format.ts';

const SEALED = 'sealed ';

/** A single peer with a real in-memory ledger. It runs nothing, and records calls for tests to inspect. */
export class LedgerPeer implements LocalPeer {
  hasUndoneOps = false;
  /** No other host has a router. */
  readonly oldHosts: LocalPeer['oldHosts'] = {
    look: async () => ({ isOn: false, obeys: false, apps: [] }),
    stop: async () => ({ outcome: 'silent', [Symbol.dispose]() {} }),
    dismiss: async () => 'silent',
    overrule: async () => [],
  };
  readonly #signer = createSigner(randomBytes(32));
  readonly #epoch = 'abcdefghijklmnop' as Epoch;
  readonly #stored = new Map<OpId, StoredOp>();
  #logs = emptyLogs();
  #fold = emptyFold();
  #hlc: Hlc = { ms: 0, n: 0 };

  readonly changes = new Changes();
  readonly when = this.changes.when;
  readonly self: PeerId = this.#signer.peer;
  readonly statuses: PeerStatus[] = [];
  readonly unplacedSlots: Unplaced[] = [];
  readonly oneOffs: { request: OneOffRequest; attach: Duplex | null }[] = [];
  readonly execs: { place: DynoPlace; spec: ExecSpec; attach: Duplex }[] = [];
  readonly copies: { place: DynoPlace; path: string }[] = [];
  /** The archive returned for every copy from a dyno. */
  archive: () => Readable = () => Readable.from([]);
  readonly stopped: string[] = [];
  readonly usages: DynoUsage[] = [];
  readonly drains: { readonly peer: PeerId; readonly on: boolean }[] = [];
  readonly collections: PeerId[] = [];
  /** The hosts that do not answer a self-check. */
  silent: readonly PeerId[] = [];
  addressChecks: readonly AddressCheck[] = [];
  readonly invites: number[] = [];
  readonly joins: string[] = [];

  constructor() {
    this.write(
      {
        type: 'cluster.found',
        name: 'attic',
        peer: this.self,
        caCert: 'CA',
        caKey: Buffer.from('key'),
        key: 'key-1',
      },
      { user: 'kith', request: null },
    );
  }

  get run(): string {
    return 'run-1';
  }

  view(): View {
    return this.#fold.view;
  }

  async catchUp(): Promise<readonly PeerStatus[]> {
    return this.peers();
  }

  peers(): readonly PeerStatus[] {
    return this.statuses;
  }

  twins(): ReturnType<LocalPeer['twins']> {
    return { pairs: [], copyOf: null };
  }

  unplaced(): readonly Unplaced[] {
    return this.unplacedSlots;
  }

  write(command: Command, context: CommandContext): readonly OpId[] {
    const decision = decide(this.#fold, this.#logs, command, context);
    if (!decision.ok) throw PlatformError.fromRecord(decision.error);
    if (decision.repeats !== null) return [decision.repeats];
    const at = {
      cluster: 'aaaaaaaaaaaaaaaaaaaaaaaaaa' as ClusterId,
      signer: this.#signer,
      epoch: this.#epoch,
      hlc: this.#hlc,
      wall: Date.now(),
    };
    const { logs, ops, hlc } = appendDrafts(this.#logs, at, decision.drafts);
    this.#logs = logs;
    this.#hlc = hlc;
    this.#fold = applyOps(this.#fold, ops);
    for (const op of ops) this.#stored.set(op.id, op);
    this.changes.announce();
    return ops.map((op) => op.id);
  }

  async command(command: Command, context: CommandContext): Promise<readonly OpId[]> {
    return this.write(command, context);
  }

  async checkFolder(): Promise<FolderCheck> {
    return { state: 'missing' };
  }

  async checkAddress(): Promise<readonly AddressCheck[]> {
    return this.addressChecks;
  }

  async op(id: OpId): Promise<Op | null> {
    return this.#stored.get(id)?.op ?? null;
  }

  async verify(): Promise<{ checked: number; problems: readonly string[] }> {
    return { checked: this.#stored.size, problems: [] };
  }

  async rotateKey(context: CommandContext): Promise<void> {
    await this.command({ type: 'key.rotate', key: crypto.randomUUID() }, context);
  }

  seal(_owner: string, _key: string, value: string): Uint8Array {
    return Buffer.from(SEALED + value);
  }

  open(_owner: string, _key: string, sealed: Uint8Array): string {
    return Buffer.from(sealed).toString().slice(SEALED.length);
  }

  async runOneOff(request: OneOffRequest): Promise<OneOff> {
    const app = this.view().apps.get(request.app);
    if (app?.current == null) throw new PlatformError('not_found', 'No app', { resource: 'app' });
    const attach = request.attach === null ? null : frameEcho();
    this.oneOffs.push({ request, attach });
    const name = `run.${this.oneOffs.length}`;
    return { dyno: randomUUID() as string as DynoId, name, peer: this.self, release: app.current, attach };
  }

  async execIn(place: DynoPlace, spec: ExecSpec): Promise<Duplex> {
    const attach = frameEcho();
    this.execs.push({ place, spec, attach });
    return attach;
  }

  async copyFrom(place: DynoPlace, path: string): Promise<Readable> {
    this.copies.push({ place, path });
    return this.archive();
  }

  /** The dyno echoes what it gets. */
  async connectTo(): Promise<Duplex> {
    return new PassThrough();
  }

  async usage(): Promise<readonly DynoUsage[]> {
    return this.usages;
  }

  async stopDyno(_app: AppId, name: string): Promise<void> {
    this.stopped.push(name);
  }

  async invite(_context: CommandContext, ttlMs: number): Promise<string> {
    this.invites.push(ttlMs);
    return 'kith1.invitation';
  }

  async join(token: string) {
    this.joins.push(token);
    return { takesFreshKeys: false };
  }

  async examine(): Promise<readonly Examination[]> {
    return this.statuses
      .filter(({ peer }) => !this.silent.includes(peer))
      .map(({ peer }) => ({ peer, aheadMs: 0, problems: [] }));
  }

  trashTime(): number {
    return Date.now();
  }

  async collect(peer: PeerId): Promise<Collected> {
    this.collections.push(peer);
    return { removed: 2, bytes: 3 * 1024 ** 2, kept: 1, keptBytes: 1024 ** 2 };
  }

  async space(): ReturnType<LocalPeer['space']> {
    return { is_measuring: false, age_seconds: null, uses: [] };
  }

  async drain(peer: PeerId, on: boolean): Promise<void> {
    this.drains.push({ peer, on });
  }

  /** Marks a peer as alive, with the given facts. */
  announce(fields: Partial<PeerFacts> = {}): void {
    const facts: PeerFacts = {
      peer: this.self,
      incarnation: 1,
      series: 'first',
      run: 'first',
      stacks: [],
      hosts: [],
      webPorts: [],
      counter: 1,
      name: 'attic',
      version: '0.1.0',
      format: FORMAT,
      arch: 'x64',
      runtime: 'process',
      isolation: 'none',
      labels: {},
      addrs: { mesh: [], api: '127.0.0.1:1', http: '127.0.0.1:2', proxy: '127.0.0.1:3' },
      capacity: { memoryMiB: 4_096, cpus: 4 },
      load: 0.5,
      draining: false,
      dynos: [],
      oneOffs: [],
      blobs: [],
      shy: [],
      ...fields,
    };
    this.statuses.push({ peer: facts.peer, verdict: 'alive', facts });
  }
}
