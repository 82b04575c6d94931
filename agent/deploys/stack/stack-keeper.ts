/*
 * A stack is the root file system that containers run on. How it reaches every peer's Docker Engine:
 *
 * 1. scripts/stack builds it from Debian packages, and `kith stack:import` uploads it to a peer
 *    (agent/api/resources/kith-stacks.ts). That peer checks it (inspect.ts), stores it as a blob, copies it to two
 *    other peers and records it for its architecture with a `stack.set` op (src/ledger/cluster/fold-stacks.ts).
 *    A cluster can also build it by itself (src/deploys/stack/stack-order.ts).
 * 2. On every peer with an Engine, `StackKeeper` fetches and imports the blob (ensure-stack.ts). The image's
 *    `kith.stack` label names the blob, which reveals an outdated image. At startup, a blob already on this host is
 *    imported if dynos cannot run without it (agent/boot/stacks/prepare-stack.ts).
 * 3. When the image arrives, an idle agent that uses processes restarts with Docker (agent/boot/stacks/follow-stack.ts).
 * 4. An image that exists only in an Engine is shared with the cluster, so that pruning the Engine cannot lose it
 *    (agent/peer/share-stack.ts).
 *
 * That named image serves builds, and the image of helpers is cut from it (agent/lib/docker/toolbox.ts).
 * If the cluster has only the newest stack (src/stacks.ts), a second
 * keeper takes it through steps 2 and 3 (agent/boot/stacks/host-stacks.ts). A dyno asks for its image by blob
 * (src/ledger/cluster/stack-image.ts). All of them go through `StackEngine.import`, so an Engine unpacks each blob once.
 *
 * Buildpacks also run on the stack (agent/deploys/builds/sandbox/run-in-container.ts). Dockerfile apps are built by the Engine instead
 * (agent/deploys/builds/images/build-image.ts), stored as blobs (agent/deploys/builds/images/image-blobs.ts) and reassembled on each peer
 * (agent/lib/docker/image-archive.ts).
 */
import type { Readable } from 'node:stream';
import type { Logger } from 'pino';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Stack } from '../../../src/ledger/cluster/cluster-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { EngineStack, LocalStack, StackFile } from '../../../src/interfaces/stack.ts';
import { DEFAULT_STACK, stackKey, type StackSpec } from '../../../src/stacks.ts';
import { ensureStack, type StackSource } from './ensure-stack.ts';
import { findStackEngine, type StackEngine } from '../../lib/docker/stack-engine.ts';
import { inspectStack } from './inspect.ts';
import { PlatformError } from '../../../src/errors.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';

// Allows for 300 MB over a home uplink, plus an import on a slow disk.
const ENSURE_MS = 30 * 60_000;

type Engine = Pick<StackEngine, 'image' | 'import' | 'pull' | 'share' | 'pack'>;

export type StackKeeperParts = {
  /** Base image for dynos. Any image other than Kith's own is pulled from its registry. */
  readonly image: string;
  /** The stack to keep, if not the default one. */
  readonly spec?: StackSpec;
  readonly arch: string;
  readonly blobs: Blobs;
  readonly holders: (blob: BlobId) => readonly PeerId[];
  readonly log: Logger;
  readonly connect?: () => Promise<Engine | null>;
};

/** Keeps the stack image in this peer's Engine in sync with the ledger. */
export class StackKeeper implements LocalStack, AsyncDisposable {
  readonly #parts: StackKeeperParts;
  readonly #abort = new AbortController();
  readonly #inTurn = oneAtATime();
  /** The source blob of the Engine's image at the last check. */
  #inEngine: string | null = null;
  #said = '';
  #step: string | null = null;
  /** The Engine had no image of this name when the running installation began. */
  #isFirst = false;

  constructor(parts: StackKeeperParts) {
    this.#parts = parts;
  }

  get image(): string {
    return this.#parts.image;
  }

  /** How far the installation of the image is, or null if none is running. */
  get step(): string | null {
    return this.#step;
  }

  /** The ledger's image for this host. Null if there is none, or if the settings name another image. */
  wanted({ stacks }: View): Stack | null {
    const { arch, spec = DEFAULT_STACK } = this.#parts;
    return this.#isOwn ? (stacks.get(stackKey(arch, spec)) ?? null) : null;
  }

  /** Runs before the runtime is chosen. Installs the image from a local blob or a registry, without other peers. */
  async prepare(stack: Pick<Stack, 'blob'> | null): Promise<void> {
    await this.#inTurn(() => this.#ensure(stack?.blob ?? null, () => [])).catch(
      // The Engine may have died, which `openRuntime` will detect.
      (err: unknown) => this.#parts.log.info({ err }, 'could not prepare the stack image'),
    );
  }

  /** The blob of `wanted`. Null until this host or a live peer has it. */
  obtainable(view: View): BlobId | null {
    const { blobs, holders } = this.#parts;
    const blob = this.wanted(view)?.blob;
    return blob !== undefined && (blobs.has(blob) || holders(blob).length > 0) ? blob : null;
  }

  /**
   * Fetches and imports the blob, unless the Engine has it or there is no Engine.
   * @returns whether the image is new to this agent
   * @throws NoRoom
   */
  install(blob: BlobId, isChore: boolean = false): Promise<boolean> {
    return this.#inTurn(async () => {
      const before = this.#inEngine;
      const failure = await this.#ensure(blob, this.#parts.holders, isChore);
      if (failure !== null) throw new PlatformError('unavailable', failure);
      return before !== blob && this.#inEngine === blob;
    });
  }

  /**
   * Exports the Engine's stack image as a blob for the cluster.
   * @returns null if Kith's own stack image is missing or not in use
   */
  async share(): Promise<{ readonly arch: string; readonly blob: BlobId; readonly bytes: number } | null> {
    const { image, blobs, arch } = this.#parts;
    const engine = this.#isOwn ? await this.#connect() : null;
    if (engine === null || (await engine.image(image)) === null) return null;
    const signal = AbortSignal.any([this.#abort.signal, AbortSignal.timeout(ENSURE_MS)]);
    const { id, bytes } = await engine.share(image, (packed) => blobs.write(packed), signal);
    return { arch, blob: id, bytes };
  }

  async pack(wanted: string): Promise<Readable | null> {
    const { image, arch } = this.#parts;
    const engine = wanted === arch ? await this.#connect() : null;
    return engine === null || (await engine.image(image)) === null ? null : engine.pack(image);
  }

  async status(): Promise<EngineStack> {
    const { image } = this.#parts;
    const engine = await this.#connect();
    const shown = (await engine?.image(image)) ?? null;
    // The containerd store shows an image while it still unpacks it. A restart of the agent would cancel that.
    const found = this.#step !== null && this.#isFirst ? null : shown;
    return { engine: engine !== null, image, present: found !== null, blob: found?.blob ?? null };
  }

  inspect(path: string): Promise<StackFile> {
    return inspectStack(path);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.#inTurn(async () => {});
  }

  /** @returns why the Engine's image does not match the blob, or null */
  async #ensure(
    blob: BlobId | null,
    holders: StackKeeperParts['holders'],
    isChore: boolean = false,
  ): Promise<string | null> {
    const { image, blobs, log } = this.#parts;
    const engine = await this.#connect();
    if (engine === null) return null;
    const source: StackSource = this.#isOwn
      ? { from: 'cluster', blob, blobs, holders, isChore }
      : { from: 'registry' };
    const signal = AbortSignal.any([this.#abort.signal, AbortSignal.timeout(ENSURE_MS)]);
    const found = await ensureStack(engine, image, source, signal, (step, isFirst) => {
      this.#step = step;
      this.#isFirst = isFirst;
    }).finally(() => (this.#step = null));
    if (found !== this.#said) log.info({ image, found }, 'checked the stack image');
    this.#said = found;
    if (found === 'ready' && this.#inEngine === blob) return null;
    this.#inEngine = (await engine.image(image))?.blob ?? null;
    if (this.#inEngine === blob) return null;
    return found === 'ready' ? 'it still has an older image' : found;
  }

  get #isOwn(): boolean {
    const { image, spec = DEFAULT_STACK } = this.#parts;
    return image === spec.image;
  }

  #connect(): Promise<Engine | null> {
    return (this.#parts.connect ?? findStackEngine)();
  }
}
