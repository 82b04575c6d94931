import { randomBytes, randomUUID } from 'node:crypto';
import { releaseOfData } from '../../src/ledger/outcomes/resumed.ts';
import type { Duplex, Readable } from 'node:stream';
import { notFound, PlatformError } from '../../src/errors.ts';
import { versionOf } from '../../src/hosts/deltas/delta.ts';
import type { DynoUsage } from '../../src/lib/reports/dyno-usage.ts';
import type { AppId, OpId, PeerId } from '../../src/ids.ts';
import type { When } from '../../src/interfaces/when.ts';
import { decodeOp, mentions } from '../../src/ledger/codec.ts';
import type { Command, CommandContext } from '../../src/ledger/command.ts';
import type { Op, StoredOp } from '../../src/ledger/op.ts';
import { verifyReleases } from '../../src/ledger/verify.ts';
import type { View } from '../../src/ledger/view.ts';
import { apiLogLines, oneOffText } from '../../src/monitoring/logs/api-lines.ts';
import { isHandingOver } from '../../src/peer/floating-part.ts';
import { livePeersIn, peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { twinsOf } from '../../src/peer/twins-part.ts';
import { oneOffVolumes } from '../../src/dynos/placement/slot-volumes.ts';
import type {
  Collected,
  DynoPlace,
  OneOff,
  OneOffRequest,
  LocalPeer,
  PeerStatus,
  SealOwner,
  Twins,
} from '../../src/interfaces/local-peer.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { DynoPort, ExecSpec } from '../../src/interfaces/runtime.ts';
import type { Store } from '../../src/interfaces/store.ts';
import { slugForCommand } from '../../src/ledger/releases/type-images.ts';
import { containerRulesOf } from '../../src/ledger/containers/container-of.ts';
import { DEFAULT_SIZE, parseSize } from '../../src/dyno-sizes.ts';
import type { DataKeys } from '../hosts/keys/data-keys.ts';
import { sealIn } from '../hosts/keys/seal-value.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { peersWithRoom } from '../dynos/one-offs/choose-peer.ts';
import type { Inside } from '../dynos/one-offs/inside.ts';
import { serverCodeFor } from '../dynos/one-offs/server-code.ts';
import { mustBeFree } from '../dynos/one-offs/one-off-volumes.ts';
import { ONE_OFF_TYPE, type OneOffs } from '../dynos/one-offs/one-offs.ts';
import { connectRemotely, copyRemotely, execRemotely } from '../dynos/one-offs/remote-inside.ts';
import { hasHeardOf } from '../dynos/one-offs/has-heard-of.ts';
import { madeBefore } from '../dynos/one-offs/took-one-offs.ts';
import { startOnFirst, stopOneOffService, type RemoteRequest } from '../dynos/one-offs/remote-one-offs.ts';
import { formatInvite, hashSecret } from '../../src/peer/invite-token.ts';
import { onceStored } from './once-stored.ts';
import type { PeerLoop } from './peer-loop.ts';
import { examineAll, type Examine } from './examination-calls.ts';
import { collectAt, drainAt } from './upkeep-calls.ts';
import { usageEverywhere } from './usage-calls.ts';
import type { UsageWatch } from './usage-watch.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import { isCanaryIndex } from '../../src/ledger/traffic/canary-dynos.ts';
import { hasSwitchAhead } from '../../src/peer/roles-world.ts';
import { isFollowerIndex } from '../../src/ledger/volumes/roles.ts';
import { hasMoveAhead } from '../../src/peer/mirror-moves.ts';
import type { Examination, Focus } from '../../src/monitoring/problems/problem-types.ts';
import { variantsOf } from '../../src/ledger/releases/variants.ts';
import { nearApp } from '../../src/hosts/nearness/near-app.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import { isTestDyno } from '../../src/lib/names/test-dyno.ts';
import { catchUp } from './neighbours.ts';
import { isIsolated } from '../../src/ledger/apps/isolation.ts';

const STOP_MS = 5_000;
/** Facts usually arrive within 0.1 s. The dyno runs even if they are lost. */
const LISTED_MS = 5_000;
const DRAIN_MS_MAX = 10 * 60_000;
/** How long a follower or mirror has to catch up and take over. On a drained host, it also does so later. */
const SWITCH_MS = 45_000;

export type AgentPeerParts = Pick<
  LocalPeer,
  'oldHosts' | 'join' | 'trashTime' | 'checkAddress' | 'checkFolder' | 'space'
> & {
  readonly loop: PeerLoop;
  readonly write: LocalPeer['command'];
  readonly mesh: Mesh;
  readonly store: Store;
  readonly keys: DataKeys;
  readonly logs: Logs;
  readonly oneOffs: OneOffs;
  readonly inside: Inside;
  readonly usage: UsageWatch;
  readonly collect: () => Promise<Collected>;
  readonly examine: Examine;
  readonly closing: AbortSignal;
};

/** The running peer as seen by the API, git and builds. */
export class AgentPeer implements LocalPeer {
  readonly when: When;
  readonly oldHosts: LocalPeer['oldHosts'];
  readonly join: LocalPeer['join'];
  readonly trashTime: LocalPeer['trashTime'];
  readonly checkAddress: LocalPeer['checkAddress'];
  readonly checkFolder: LocalPeer['checkFolder'];
  readonly space: LocalPeer['space'];
  readonly #parts: AgentPeerParts;

  constructor(parts: AgentPeerParts) {
    this.#parts = parts;
    this.when = parts.loop.changes.when;
    this.oldHosts = parts.oldHosts;
    this.join = parts.join;
    this.trashTime = parts.trashTime;
    this.checkAddress = parts.checkAddress;
    this.checkFolder = parts.checkFolder;
    this.space = parts.space;
  }

  get self(): PeerId {
    return this.#parts.mesh.self;
  }

  get run(): string {
    return this.#parts.loop.state.own.run;
  }

  get hasUndoneOps(): boolean {
    return this.#parts.loop.state.fold.needsRefold;
  }

  view(): View {
    return this.#parts.loop.state.fold.view;
  }

  catchUp(signal: AbortSignal): Promise<readonly PeerStatus[]> {
    return catchUp(this.#parts, signal);
  }

  peers(): readonly PeerStatus[] {
    return peerStatusesIn(this.#parts.loop.state);
  }

  unplaced(): ReturnType<LocalPeer['unplaced']> {
    return this.#parts.loop.state.unplaced;
  }

  twins(): Twins {
    const { state } = this.#parts.loop;
    return { pairs: twinsOf(state).map(({ ends }) => ends), copyOf: state.copyOf };
  }

  async command(command: Command, context: CommandContext): Promise<readonly OpId[]> {
    const { write, logs } = this.#parts;
    const ops = await write(command, context);
    if ('app' in command && ops.length > 0) {
      for (const text of apiLogLines(command, this.view(), ops, context.user)) {
        logs.append({ app: command.app, source: 'app', process: 'api', text });
      }
    }
    if (command.type === 'member.remove') await this.rotateKey(context);
    return ops;
  }

  /** A removed peer's keys must not decrypt values written after its removal. */
  async rotateKey(context: CommandContext): Promise<void> {
    const key = this.#parts.keys.create();
    await this.command({ type: 'key.rotate', key }, context);
  }

  async op(id: OpId): Promise<Op | null> {
    // A retried request asks for the op that created its app, whose position is known.
    const { loop, store } = this.#parts;
    const at = loop.state.fold.state.apps.values().find(({ created }) => created?.id === id)?.created;
    for await (const bytes of at ? onceStored(loop, store).range(at.author, at.epoch, at.seq, at.seq) : []) {
      const stored = decodeOp(bytes);
      if (stored.id === id) return stored.op;
    }
    for await (const stored of this.#stored('')) if (stored.id === id) return stored.op;
    return null;
  }

  async verify(app: AppId): Promise<{ checked: number; problems: readonly string[] }> {
    const found = this.view().apps.get(app);
    if (found === undefined) throw noApp();
    const problems: string[] = [];
    const ops: StoredOp[] = [];
    for await (const stored of this.#stored(app, (reason) => problems.push(reason)))
      if (stored.op.kind === 'release') ops.push(stored);
    const result = verifyReleases(found, ops);
    return { checked: result.checked, problems: [...problems, ...result.problems] };
  }

  /** The stored ops that contain `text`. Reads the whole store. */
  async *#stored(text: string, onCorrupt: (reason: string) => void = () => {}): AsyncGenerator<StoredOp> {
    const { store } = this.#parts;
    for await (const bytes of store.all((key, reason) => onCorrupt(`Stored op "${key}": ${reason}`))) {
      if (mentions(bytes, text)) yield decodeOp(bytes);
    }
  }

  seal(owner: SealOwner, key: string, value: string): Uint8Array {
    return sealIn(this.view(), this.#parts.keys, owner, key, value);
  }

  open(owner: SealOwner, key: string, sealed: Uint8Array): string {
    return this.#parts.keys.open(owner, key, sealed);
  }

  async runOneOff(request: OneOffRequest, context: CommandContext): Promise<OneOff> {
    const app = this.view().apps.get(request.app);
    const release = app && (request.release == null ? releaseOfData(app) : app.releases.get(request.release));
    if (app === undefined || release === undefined) throw noApp();
    const made = madeBefore(this.peers(), request);
    if (made !== null) return made;
    const size = parseSizeName(request.size);
    const text = oneOffText(request.command, context.user);
    this.#parts.logs.append({ app: app.id, source: 'app', process: 'api', text });
    const server = serverCodeFor(this.view(), request);
    const borrower = { app, type: request.type ?? ONE_OFF_TYPE, slug: release.slug, isTool: request.isTool };
    const volumes = server === null ? oneOffVolumes(this.view(), this.peers(), borrower) : [];
    mustBeFree(volumes, request.command);
    const allowed = this.peers().filter(({ peer }) => request.peers?.includes(peer) !== false);
    const able = peersWithRoom(allowed, {
      slug: release.slug && slugForCommand(release.slug, request.command, request.type ?? ONE_OFF_TYPE),
      size,
      volumes,
      variants: variantsOf(app, release.slug),
      near: nearApp(this.peers(), app),
      isInGroup: app.group !== null,
      isIsolated: isIsolated(app),
      container: release.slug && containerRulesOf(app, request.type ?? ONE_OFF_TYPE, release.slug),
      ...(server && {
        slug: server.slug,
        variants: variantsOf(server.app, server.slug),
        isInGroup: false,
        isIsolated: false,
        container: null,
      }),
    });
    const peers = request.peers?.filter((peer) => able.includes(peer)) ?? able;
    const remote = { app: app.id, release: release.id, size, request };
    const started = await startOnFirst(this.#parts.mesh, peers, remote, () => this.runForPeer(remote));
    // The client's next request may name the dyno.
    if (started.attach === null)
      await this.when(() => hasHeardOf(this.peers(), started), { withinMs: LISTED_MS });
    return started;
  }

  /** Starts a one-off dyno on this host for the requesting peer. */
  async runForPeer({ app: appId, release: releaseId, size, request }: RemoteRequest): Promise<OneOff> {
    const app = this.view().apps.get(appId);
    const release = app?.releases.get(releaseId);
    if (app === undefined || release === undefined) throw noApp();
    const server = serverCodeFor(this.view(), request);
    const started = await this.#parts.oneOffs.start(app, release, request, size, server);
    return { ...started, factsVersion: versionOf(this.#parts.loop.state.own) };
  }

  async execIn(place: DynoPlace, spec: ExecSpec, { user }: CommandContext): Promise<Duplex> {
    const { mesh, inside } = this.#parts;
    return place.peer === this.self ? inside.exec(place, spec, user) : execRemotely(mesh, place, spec, user);
  }

  async copyFrom(place: DynoPlace, path: string, { user }: CommandContext): Promise<Readable> {
    const { mesh, inside } = this.#parts;
    return place.peer === this.self
      ? inside.copyOut(place, path, user)
      : copyRemotely(mesh, place, path, user);
  }

  connectTo(place: DynoPlace, port: DynoPort): Promise<Duplex> {
    const { mesh, inside } = this.#parts;
    return place.peer === this.self ? inside.connect(place, port) : connectRemotely(mesh, place, port);
  }

  usage(app: AppId): Promise<readonly DynoUsage[]> {
    const { mesh, usage } = this.#parts;
    return usageEverywhere(mesh, this.peers(), usage, app);
  }

  async stopDyno(appId: AppId, name: string): Promise<void> {
    const { oneOffs, mesh } = this.#parts;
    const own = oneOffs.find(appId, name);
    if (own !== null) {
      oneOffs.stop(own);
      return;
    }
    const holder = this.peers().find(({ facts }) =>
      facts?.oneOffs.some((dyno) => dyno.app === appId && dyno.name === name),
    );
    if (holder !== undefined) {
      await askPeer(mesh, holder.peer, stopOneOffService, { app: appId, name }, { withinMs: STOP_MS });
      return;
    }
    const match = /^(.+)\.(\d+)$/.exec(name);
    const app = this.view().apps.get(appId);
    const entry = [...(app?.formation.values() ?? [])].find(({ type }) => type === match?.[1]);
    const index = Number(match?.[2]);
    const isExtra =
      isCanaryIndex(index) || (app !== undefined && isFollowerIndex(app, match?.[1] ?? '', index));
    if (entry === undefined || index < 1 || (index > entry.quantity && !isExtra)) {
      throw notFound('dyno', `Couldn't find dyno "${name}".`, 'See `kith ps -a APP`');
    }
    const command = {
      type: 'formation.restart',
      app: appId,
      process: entry.type,
      index,
    } as const;
    await this.command(command, BY_KITH);
  }

  async invite(context: CommandContext, ttlMs: number, pass: OpId | null = null): Promise<string> {
    const secret = randomBytes(18).toString('base64url');
    const invite = randomUUID();
    const expiresAt = Date.now() + ttlMs;
    await this.command(
      {
        type: 'invite.create',
        invite,
        secretHash: hashSecret(secret),
        expiresAt,
        by: { user: context.user, pass },
      },
      context,
    );
    const addrs = this.#parts.mesh.addrs().map((addr) => `${addr}/p2p/${this.self}`);
    return formatInvite({ cluster: this.view().cluster ?? '', invite, secret, addrs, expiresAt });
  }

  examine(focus: Focus = {}): Promise<readonly Examination[]> {
    const { mesh, loop, examine } = this.#parts;
    return examineAll(mesh, livePeersIn(loop.state), examine, focus);
  }

  collect(peer: PeerId): Promise<Collected> {
    return peer === this.self ? this.#parts.collect() : collectAt(this.#parts.mesh, peer);
  }

  async drain(peer: PeerId, on: boolean): Promise<void> {
    const { loop, mesh } = this.#parts;
    if (peer !== this.self) return drainAt(mesh, peer, on);
    loop.dispatch({ tag: 'draining', on, lasts: true });
    if (!on) return;
    await this.#untilMoved();
    await this.when(() => !isHandingOver(loop.state), { withinMs: STOP_MS });
  }

  /** Moves dynos to other peers before shutdown. Unlike a drain that a user requested, this ends at the next start. */
  async giveAway(): Promise<void> {
    this.#parts.loop.dispatch({ tag: 'draining', on: true });
    await this.#untilMoved();
  }

  async #untilMoved(): Promise<void> {
    const { loop } = this.#parts;
    const hasSwitched = (): boolean =>
      !loop.state.draining || !(hasSwitchAhead(loop.state) || hasMoveAhead(loop.state));
    await this.when(hasSwitched, { withinMs: SWITCH_MS, signal: this.#parts.closing });
    const isOver = (): boolean => !loop.state.draining || this.#movable() === 0 || !this.#hasHeir();
    if (await this.when(isOver, { withinMs: DRAIN_MS_MAX, signal: this.#parts.closing })) return;
    throw new PlatformError('timeout', `This host still runs ${this.#movable()} dynos after ten minutes`, {
      hint: 'The other hosts may have no room, or a dyno may have a longer stop_timeout: see `kith peers` and `kith ps -a APP`',
    });
  }

  /** Counts the dynos that other peers can take over. Dynos with volumes or pins cannot move. */
  #movable(): number {
    const lives = [...this.#parts.loop.state.dynos.values()].filter(({ slot }) => !isTestDyno(slot));
    const pinOf = ({ app, type }: WantedSlot): PeerId | undefined =>
      this.view().apps.get(app)?.pins.get(type)?.peer;
    return lives.filter(({ slot }) => slot.volumes.length === 0 && pinOf(slot) !== this.self).length;
  }

  /** Whether another peer could take over dynos. */
  #hasHeir(): boolean {
    return this.peers().some(
      ({ peer, verdict, facts }) => peer !== this.self && verdict === 'alive' && facts?.draining === false,
    );
  }
}

function parseSizeName(size: string | null): string {
  if (size === null) return DEFAULT_SIZE.name;
  const found = parseSize(size);
  if (found !== null) return found.name;
  throw new PlatformError('invalid_params', `No such size as "${size}".`, {
    hint: 'Try Basic, Standard-1X or Standard-2X',
  });
}

function noApp(): PlatformError {
  return notFound('app', "Couldn't find that app.");
}
