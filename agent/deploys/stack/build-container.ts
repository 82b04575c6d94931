import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Container, ContainerInspectInfo } from 'dockerode';
import {
  buildFailure,
  buildProgress,
  listedPackages,
  packProgress,
} from '../../../src/deploys/stack/build-output.ts';
import type { PackageList, Stack } from '../../../src/ledger/cluster/cluster-types.ts';
import { nullIfNotFound, reasonOf, unlessGone, within, type Engine } from '../../lib/docker/engine.ts';
import { imageFolderOf, storeFactsOf } from '../../lib/docker/image-folder.ts';
import { HELPER_LABEL, HELPER_REPOSITORY, STACK_LABEL, StackEngine } from '../../lib/docker/stack-engine.ts';
import { measureTar } from '../../lib/archives/measure-tar.ts';
import { roomToImport } from '../../lib/docker/image-room.ts';
import { mustFit, UNPACK_RESERVE_MIB } from '../../lib/files/keep-room.ts';
import { createSteadyZstd } from '../../lib/archives/steady-zstd.ts';
import { BULK_CONTAINER, GIVE_WAY } from '../../../src/lib/limits/give-way.ts';
import { sheddable } from '../../lib/processes/shed-bulk.ts';

const SCRIPT = join(import.meta.dirname, '../../../scripts/stack');
const LABEL = 'kith.stack-build';
const LOOK_MS = 1_000;
/** The installer waits for the helper image. */
const HELPERS_LOOK_MS = 250;
/** Removing the container deletes 50,000 files, perhaps on an SD card. */
const ASK_MS = 5 * 60_000;
/** The files (1.5 GB), their packages, the blob, and room for apps meanwhile. With what `mustFit` adds, that is 4 GB. */
const BUILD_BYTES = 4e9 - UNPACK_RESERVE_MIB * 2 ** 20;
const PROXY_KEY = /^(?:https?|no)_proxy$/i;

export type BuildJob = {
  /** A container of the same order and suite is continued. */
  readonly order: string;
  readonly suite: string;
  /** The repository of Debian's base image. */
  readonly base: string;
};

/** The container that `scripts/stack` turns into a stack. It keeps running while the agent restarts. */
export class BuildContainer {
  readonly #engine: Engine;
  readonly #name: string;
  readonly #container: Container;

  /** @param owner tells apart the peers that share an Engine */
  constructor(engine: Engine, owner: string) {
    this.#engine = engine;
    this.#name = `kith-stack-${owner}`;
    this.#container = engine.getContainer(this.#name);
  }

  /**
   * @returns the stack as a `.tar.zst`
   * @throws Error with a lowercase clause for users
   */
  async run(job: BuildJob, report: (step: string) => void, signal: AbortSignal): Promise<Readable> {
    if ((await this.#inspect())?.Config.Labels[LABEL] !== labelOf(job)) {
      await this.remove();
      await this.#mustHaveRoom();
      report("fetching Debian's base image");
      await this.#create(job, '--in-container', signal);
    }
    report('reading package lists');
    await this.#finish(report, LOOK_MS, signal);
    return await this.pack(report, signal);
  }

  /**
   * Updates the packages of a stack that the Engine has. A container of the same attempt is continued.
   * @param path of the stack's blob
   */
  async renew(
    attempt: string,
    { name, blob, check }: Stack,
    path: string,
    report: (step: string) => void,
    signal: AbortSignal,
  ): Promise<{ readonly changes: PackageList; readonly held: PackageList }> {
    if ((await this.#inspect())?.Config.Labels[LABEL] !== attempt) {
      await this.remove();
      await this.#mustFitRenewal(path, !(check?.state === 'due' && check.isAsked), signal);
      await this.#createFrom(name, attempt, ['--renew']);
    }
    if ((await this.#inspect())?.Config.Labels[STACK_LABEL] !== blob)
      throw new Error(`Docker's image "${name}" is not the cluster's stack`);
    report('reading package lists');
    const output = await this.#finish(report, LOOK_MS, signal);
    return { changes: listedPackages(output, 'Changed'), held: listedPackages(output, 'Held') };
  }

  /** The files of the finished container, as a `.tar.zst`. */
  async pack(report: (step: string) => void, signal: AbortSignal): Promise<Readable> {
    report(packProgress(0));
    const files = (await this.#container.export({ abortSignal: signal })) as Readable;
    async function* counted(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
      let bytes = 0;
      for await (const chunk of chunks) {
        bytes += chunk.length;
        report(packProgress(bytes));
        yield chunk;
      }
      report('checking the image');
    }
    return (files.compose(counted, { signal }) as Readable).compose(createSteadyZstd(), {
      signal,
    }) as Readable;
  }

  async makeHelperImage(job: BuildJob, tag: string, signal: AbortSignal): Promise<void> {
    await this.remove();
    await this.#mustHaveRoom();
    await this.#create(job, '--helpers', signal);
    await this.#finish(() => {}, HELPERS_LOOK_MS, signal);
    // A proxy's address may hold a password.
    const changes = [`LABEL ${HELPER_LABEL}=yes`, 'CMD ["bash"]', 'ENV http_proxy="" https_proxy=""'];
    await ask(this.#container.commit({ repo: HELPER_REPOSITORY, tag, changes }));
  }

  async remove(): Promise<void> {
    await ask(unlessGone(this.#container.remove({ force: true, v: true })));
  }

  async #mustHaveRoom(): Promise<void> {
    const dir = await imageFolderOf(await storeFactsOf(this.#engine));
    // A user has ordered the stack, and pushes wait for it.
    await mustFit({ action: 'build the stack', dir, isInDocker: true, bytes: BUILD_BYTES, isChore: false });
  }

  /** The host should also be able to use the result. */
  async #mustFitRenewal(path: string, isChore: boolean, signal: AbortSignal): Promise<void> {
    const size = await measureTar(path, signal);
    const { dir, bytes } = await roomToImport(this.#engine, size);
    const action = 'update the stack';
    // The new packages may replace half of the files.
    await mustFit({
      action,
      dir,
      isInDocker: true,
      bytes: bytes + size.diskBytes / 2 + size.packedBytes,
      isChore,
    });
    await mustFit({ action, dir: dirname(path), bytes: size.packedBytes, isChore });
  }

  async #create(job: BuildJob, mode: '--in-container' | '--helpers', signal: AbortSignal): Promise<void> {
    const image = `${job.base}:${job.suite}`;
    const images = new StackEngine(this.#engine);
    // An old base image will do, because the script upgrades its packages.
    if ((await images.image(image)) === null) {
      await images.pull(image, signal).catch((cause: unknown) => {
        throw new Error(`Docker cannot fetch "${image}" (${reasonOf(cause).trim()})`, { cause });
      });
    }
    await this.#createFrom(image, labelOf(job), [mode, '--suite', job.suite]);
  }

  async #createFrom(image: string, label: string, args: readonly string[]): Promise<void> {
    const script = await readFile(SCRIPT, 'utf8');
    // Docker's default bridge would ignore the uplink's MTU, and a name server on the host's loopback.
    const { SecurityOptions } = (await ask(this.#engine.info())) as { SecurityOptions?: string[] | null };
    const remapsUsers = SecurityOptions?.includes('name=userns') === true;
    const network = remapsUsers ? {} : { NetworkMode: 'host', CapDrop: ['NET_RAW'] };
    await ask(
      this.#engine.createContainer({
        name: this.#name,
        Image: image,
        Cmd: ['nice', `-n${GIVE_WAY.bulk.nice}`, 'sh', '-c', script, 'stack', ...args],
        // apt reads only the lower-case names.
        Env: Object.entries(process.env).flatMap(([key, value = '']) =>
          PROXY_KEY.test(key) ? `${key.toLowerCase()}=${value}` : [],
        ),
        // The log is then plain text instead of frames.
        Tty: true,
        Labels: { [LABEL]: label },
        HostConfig: {
          ...network,
          Init: false,
          ...BULK_CONTAINER,
          LogConfig: { Type: 'json-file', Config: {} },
        },
      }),
    );
  }

  /** @returns the last lines of the output */
  async #finish(report: (step: string) => void, everyMs: number, signal: AbortSignal): Promise<string> {
    using shed = sheddable();
    for (;;) {
      if (shed.signal.aborted) await ask(this.#container.kill()).catch(() => {});
      const state = (await this.#inspect())?.State;
      if (state === undefined) throw new Error('its container was removed');
      const output = String(await ask(this.#container.logs({ stdout: true, stderr: true, tail: 30 })));
      if (state.Status === 'created') await ask(this.#container.start());
      else if (!state.Running && state.ExitCode === 0) return output;
      else if (!state.Running)
        throw new Error(
          state.OOMKilled || shed.signal.aborted
            ? 'the host ran out of memory'
            : buildFailure(output, state.ExitCode),
        );
      const step = buildProgress(output);
      if (step !== null) report(step);
      await sleep(everyMs, undefined, { signal });
    }
  }

  async #inspect(): Promise<ContainerInspectInfo | null> {
    return await ask(this.#container.inspect()).catch(nullIfNotFound);
  }
}

function labelOf({ order, suite }: BuildJob): string {
  return `${order}/${suite}`;
}

function ask<T>(request: Promise<T>): Promise<T> {
  return within(ASK_MS, 'a request about the build of the stack', request);
}
