import { notFound, PlatformError } from '../../../../src/errors.ts';
import type { DynoId } from '../../../../src/ids.ts';
import type { DockerDyno } from './docker-dyno.ts';

/** This peer's dynos that the agent knows to be in the Engine, and those being started. */
export class KnownDynos {
  readonly #dynos = new Map<DynoId, DockerDyno>();
  /** Keeps housekeeping from treating the containers of starting dynos as strays. */
  readonly #starting = new Set<DynoId>();
  #hasListed = false;

  /** Whether the previous agent's dynos have been adopted. Until then, an unknown container may still be needed. */
  get hasListed(): boolean {
    return this.#hasListed;
  }

  get isAnyStarting(): boolean {
    return this.#starting.size > 0;
  }

  get(id: DynoId): DockerDyno | undefined {
    return this.#dynos.get(id);
  }

  has(id: DynoId): boolean {
    return this.#dynos.has(id);
  }

  all(): readonly DockerDyno[] {
    return [...this.#dynos.values()];
  }

  isStarting(id: DynoId): boolean {
    return this.#starting.has(id);
  }

  /** @throws PlatformError `conflict` if the dyno was already started */
  begin(id: DynoId, name: string): void {
    if (this.#dynos.has(id) || this.#starting.has(id)) {
      throw new PlatformError('conflict', `Cannot start "${name}": dyno "${id}" was already started`);
    }
    this.#starting.add(id);
  }

  /** Marks the start as finished, whether it succeeded or failed. */
  begun(id: DynoId): void {
    this.#starting.delete(id);
  }

  add(dyno: DockerDyno): void {
    this.#dynos.set(dyno.parts.dyno, dyno);
  }

  delete(id: DynoId): void {
    this.#dynos.delete(id);
  }

  /** Adds the complete set of dynos left by the previous agent. */
  adopt(dynos: readonly DockerDyno[]): void {
    for (const dyno of dynos) this.add(dyno);
    this.#hasListed = true;
  }

  /** Null if the dyno is unknown or has exited. */
  running(id: DynoId): DockerDyno | null {
    const dyno = this.#dynos.get(id);
    return dyno === undefined || dyno.exited !== null ? null : dyno;
  }

  /** @throws PlatformError `not_found` */
  mustRun(id: DynoId): DockerDyno {
    const dyno = this.running(id);
    if (dyno !== null) return dyno;
    throw notFound('dyno', `Dyno "${id}" is not running on this host`);
  }

  /** @throws PlatformError `conflict` if the dyno does not accept a client or already had one */
  mustAttach(id: DynoId): DockerDyno {
    const dyno = this.#dynos.get(id);
    if (dyno?.parts.stdio?.attachment.isTaken === false) return dyno;
    const reason =
      dyno === undefined ? 'there is no such dyno' : 'it is detached or has already had a client';
    throw new PlatformError('conflict', `Cannot attach to dyno "${id}": ${reason}`);
  }

  /** The dyno that uses this holder's network. */
  ofNetworkHolder(networkHolder: string): DockerDyno | null {
    return this.all().find(({ parts }) => parts.networkHolder === networkHolder) ?? null;
  }
}
