/*
 * The image of all helper containers: network holders, guards, and those that reach the host's firewall, folders and
 * processes. A holder lives as long as its dyno, so on a stack it would keep 2 GB in Docker for months.
 *
 * Kith cuts about 15 MB from the first stack that a host has, which needs no download. Patches do not replace it: no
 * helper listens on a port, and each runs only Kith's own scripts. Peers that share an Engine share the image.
 */
import { hash } from 'node:crypto';
import type { Readable } from 'node:stream';
import type { Container, ContainerCreateOptions, ImageInspectInfo } from 'dockerode';
import type { Logger } from 'pino';
import { readScript } from '../../../outside/read-script.ts';
import { STACKS } from '../../../src/stacks.ts';
import { oneAtATime } from '../waiting/one-at-a-time.ts';
import { followAnswer, isGone } from './docker.ts';
import { createContainer, nullIfNotFound, statusOf, unlessGone, within, type Engine } from './engine.ts';
import { TOOLBOX_LABEL } from './engine-disk.ts';
import { helperName } from './helper-name.ts';
import { sendArchive } from './send-archive.ts';
import { HELPER_REPOSITORY, splitName, StackEngine } from './stack-engine.ts';

/** All that a helper can run, unless it enters the host's files. Perl has the modules of Debian's `perl-base`. */
const PROGRAMS = ['bash', 'cat', 'chroot', 'grep', 'ip', 'md5sum', 'perl', 'sh', 'sleep', 'stat', 'true'];

const REPOSITORY = 'kith/toolbox';
/** Holds `WHOLE`, or the id of the stack that lacked a program. */
const LABEL = TOOLBOX_LABEL;
const WHOLE = 'whole';
/** On the containers that cut and check the image. */
const MAKING_LABEL = 'kith.toolbox-work';
const LACKING = 3;
const CUT = readScript(import.meta.dirname, 'cut-toolbox.sh', { LACKING });
/** A power cut leaves empty files, and an empty program would pass for a script that succeeds. */
const INTACT = 61;
const CHECK = `[ -s /usr/bin/md5sum ] && cd / && md5sum --status -c etc/toolbox.md5 && exit ${INTACT}`;
const ASK_MS_MAX = 120_000;

/** Another peer may be using a younger container. */
const LEFT_OVER_MS = 10 * ASK_MS_MAX;

const inTurn = oneAtATime();
/** When this process last made the image, in monotonic ms. */
let madeAt = -Infinity;

export class Toolbox {
  /** A version of Kith that needs other programs uses another name. */
  readonly name: string;
  readonly #engine: Engine;
  readonly #stack: string;
  readonly #log: Logger | undefined;

  /** @param stack the image to cut from */
  constructor(engine: Engine, stack: string, log?: Logger) {
    const isOwn = STACKS.some(({ image }) => image === stack) || stack.startsWith(`${HELPER_REPOSITORY}:`);
    const version = hash('sha256', [CUT, ...PROGRAMS, isOwn ? '' : stack].join('\n')).slice(0, 12);
    this.name = `${REPOSITORY}:${isOwn ? '' : 'custom-'}${version}`;
    this.#engine = engine;
    this.#stack = stack;
    this.#log = log;
  }

  /** Makes the image if Docker lacks it. One that lacks a program is cut again from each new stack. */
  ensure(): Promise<void> {
    return inTurn(async () => {
      const found = await this.#inspect(this.name);
      const mark = found?.Config.Labels?.[LABEL] ?? found?.Id;
      if (mark === WHOLE) return;
      const stack = await this.#inspect(this.#stack);
      if (found === null || (stack !== null && stack.Id !== mark)) await this.#make();
    });
  }

  /**
   * Reads all of the image, and makes it again if it is missing or damaged.
   * @param since when the failed start began, in monotonic ms. Many starts fail together, and the first mends for all
   * @returns whether the image is new
   */
  mend(since: number = Infinity): Promise<boolean> {
    return inTurn(async () => {
      if (madeAt > since) return true;
      const found = await this.#inspect(this.name);
      // Without the label, the image is the stack itself, which Kith may have rebuilt since.
      const isGood =
        found?.Config.Labels?.[LABEL] === undefined
          ? found !== null && found.Id === (await this.#inspect(this.#stack))?.Id
          : await this.#isIntact();
      if (isGood) return false;
      await this.#make();
      madeAt = performance.now();
      this.#log?.warn('the image of helper containers was missing or damaged; made it again');
      return true;
    });
  }

  /** Removes damaged images and those of other versions, once no container uses them. */
  async collect(): Promise<void> {
    // After a prune, the stack must come back first.
    if ((await this.#inspect(this.#stack)) !== null) await this.ensure();
    const left = await ask(this.#engine.listContainers({ all: true, filters: { label: [MAKING_LABEL] } }));
    for (const { Id, Created } of left)
      if (Math.abs(Date.now() - Created * 1_000) > LEFT_OVER_MS)
        await inTurn(() => ask(unlessGone(this.#engine.getContainer(Id).remove({ force: true, v: true }))));
    const images = await ask(this.#engine.listImages({ filters: { label: [LABEL] } }));
    for (const { Id, RepoTags } of images)
      if ((RepoTags ?? []).every((tag) => tag !== this.name))
        await ask(this.#engine.getImage(Id).remove()).catch((error: unknown) => {
          if (!isGone(error)) throw error;
        });
  }

  async #make(): Promise<void> {
    const stack = await ask(this.#engine.getImage(this.#stack).inspect());
    if ((await this.#cut(stack.Id)) && (await this.#isIntact()))
      return this.#log?.info({ image: this.name }, 'made the image of helper containers');
    // A custom stack need not have the tools for that.
    this.#log?.warn({ stack: this.#stack }, 'cannot cut a small image; helper containers use the stack');
    await new StackEngine(this.#engine).tag(stack.Id, this.name);
  }

  #cut(stack: string): Promise<boolean> {
    const options = { Image: stack, Entrypoint: ['/bin/sh', '-c', CUT, 'kith-toolbox', ...PROGRAMS] };
    return this.#run(options, async (status, container) => {
      if (status !== 0 && status !== LACKING) return false;
      const changes = [`LABEL ${LABEL}=${status === 0 ? WHOLE : stack}`];
      const files = (await ask(container.getArchive({ path: '/toolbox/.' }))) as Readable;
      await sendArchive(files, async (body) =>
        followAnswer(await this.#engine.importImage(body, { ...splitName(this.name), changes })),
      );
      return true;
    });
  }

  async #isIntact(): Promise<boolean> {
    const options = { Image: this.name, Entrypoint: ['/bin/sh', '-c', CHECK] };
    return await this.#run(options, (status) => status === INTACT).catch((error: unknown) => {
      if (statusOf(error) === null) throw error;
      return false;
    });
  }

  async #run(
    options: ContainerCreateOptions,
    judge: (status: number, container: Container) => boolean | Promise<boolean>,
  ): Promise<boolean> {
    const request: ContainerCreateOptions = {
      ...options,
      name: helperName('toolbox'),
      Cmd: [],
      User: '0:0',
      Labels: { [MAKING_LABEL]: 'yes' },
      HostConfig: { NetworkMode: 'none', CapDrop: ['ALL'], LogConfig: { Type: 'none', Config: {} } },
    };
    const container = await createContainer(this.#engine, request, ASK_MS_MAX);
    try {
      await ask(container.start());
      const { StatusCode } = (await ask(container.wait())) as { StatusCode: number };
      return await judge(StatusCode, container);
    } finally {
      await ask(unlessGone(container.remove({ force: true, v: true })));
    }
  }

  /** Docker may be unable even to describe a damaged image. */
  #inspect(name: string): Promise<ImageInspectInfo | null> {
    return ask(this.#engine.getImage(name).inspect()).catch((error: unknown) =>
      statusOf(error) === 500 ? null : nullIfNotFound(error),
    );
  }
}

/** Whether the image was cut from a custom stack, and so may lack some programs. */
export function isCustomToolbox(image: string): boolean {
  return image.startsWith(`${REPOSITORY}:custom-`);
}

/** Starts a helper, and tries once more if its image had to be made again. */
export async function withToolbox<T>(
  { toolbox }: { readonly toolbox?: Pick<Toolbox, 'mend'> },
  start: () => Promise<T>,
): Promise<T> {
  const since = performance.now();
  try {
    return await start();
  } catch (error) {
    // The first error says more than a failure to mend.
    if ((await toolbox?.mend(since).catch(() => false)) !== true) throw error;
    return await start();
  }
}

function ask<T>(request: Promise<T>): Promise<T> {
  return within(ASK_MS_MAX, 'a request about the image of helper containers', request);
}
