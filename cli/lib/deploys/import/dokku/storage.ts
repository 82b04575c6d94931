import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createGunzip, createZstdCompress } from 'node:zlib';
import { DYNO_UID } from '../../../../../src/dynos/containers/users.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { SourceVolume } from '../source.ts';
import type { DokkuHost } from './host.ts';
import {
  dockerOptions,
  fromMagic,
  labelOf,
  mountOf,
  parseMounts,
  type Mount,
  type Report,
} from './output.ts';
import { RemoteError, RemoteProgram } from './remote-program.ts';

type Inspected = readonly { readonly Config: { readonly Entrypoint: readonly string[] | null } }[];

export type Storage = {
  readonly volumes: readonly SourceVolume[];
  /** The volumes that every process of the app sees on Dokku. */
  readonly common: readonly SourceVolume[];
  readonly skipped: readonly Mount[];
};

const OF_THE_HOST = /^\/(?:$|(?:dev|proc|sys|run|var\/run|etc)(?:\/|$))/;
/** Entrypoints that run the command they are given. Any other may start the app instead of `tar`. */
const PASSES_COMMAND = /^(?:--|(?:.*\/)?(?:docker-(?:php-)?entrypoint(?:\.sh)?|tini|dumb-init|launcher))$/;
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b, 0x08]);
const NAME_CHARS_MAX = 26;

/** An app's storage mounts. Root reads them on the host. Other users read them through the app's containers. */
export class DokkuStorage {
  readonly #host: DokkuHost;
  readonly #app: string;
  /** What precedes a command that root runs. Null if this user cannot. */
  readonly #asRoot: readonly string[] | null;

  private constructor(host: DokkuHost, app: string, asRoot: readonly string[] | null) {
    this.#host = host;
    this.#app = app;
    this.#asRoot = asRoot;
  }

  static async open(host: DokkuHost, app: string): Promise<DokkuStorage> {
    for (const prefix of host.hasShell ? [[], ['sudo', '-n']] : []) {
      const id = await outcomeOf(new RemoteProgram(host.ssh, [...prefix, 'id', '-u']));
      if (id === '0\n') return new DokkuStorage(host, app, prefix);
    }
    return new DokkuStorage(host, app, null);
  }

  /**
   * @param report has the app's states and Docker options
   * @param types the process types. The first gets the mounts that all have on Dokku
   * @param isSlug whether the app becomes a slug, whose user must own the files
   */
  async read(report: Report, types: readonly [string, ...string[]], isSlug: boolean): Promise<Storage> {
    const [main] = types;
    // Since 0.38, `storage:list` omits mounts that were added as Docker options.
    const shared = [
      ...parseMounts(await this.#host.run('storage:list', this.#app)),
      ...mountsIn(report, 'docker options deploy'),
    ];
    const mounts = [
      ...shared.map((mount) => ({ ...mount, type: main })),
      ...types.flatMap((type) =>
        mountsIn(report, `docker options deploy ${labelOf(type)}`).map((mount) => ({ ...mount, type })),
      ),
    ].filter((mount, at, all) => all.findIndex((other) => isSameMount(other, mount)) === at);
    const volumes: SourceVolume[] = [];
    const common: SourceVolume[] = [];
    const skipped: Mount[] = [];
    // Kith does not correct the owners in a shared volume. An image's tar may not be GNU's.
    const flags = isSlug ? [`--owner=${DYNO_UID}`, `--group=${DYNO_UID}`] : [];
    for (const { type, ...mount } of mounts) {
      if (OF_THE_HOST.test(mount.source) || (await this.#isFile(mount, type, report))) {
        skipped.push(mount);
        continue;
      }
      const name = volumeName(
        mount.path,
        volumes.map((volume) => volume.name),
      );
      const volume = { name, mount: { type, path: mount.path }, open: () => this.#pack(mount, type, flags) };
      volumes.push(volume);
      if (shared.some((other) => isSameMount(other, mount))) common.push(volume);
    }
    return { volumes, common, skipped };
  }

  /** Throws unless the files at these paths can be read while the app is stopped. */
  async mustWorkStopped(paths: readonly string[]): Promise<void> {
    const obstacle = this.#asRoot === null ? await this.#obstacleToRun(paths) : null;
    if (obstacle === null) return;
    throw new CliError(`Cannot read the storage of "${this.#app}" while it is stopped: ${obstacle}`, {
      hint: 'Connect as root, or as a user who can run sudo without a password',
    });
  }

  async #obstacleToRun(paths: readonly string[]): Promise<string | null> {
    const [container] = JSON.parse(await this.#host.run('ps:inspect', this.#app)) as Inspected;
    const entrypoint = container?.Config.Entrypoint ?? [];
    if (!entrypoint.every((word) => PASSES_COMMAND.test(word)))
      return `its entrypoint "${entrypoint.join(' ')}" may start the app again`;
    // Without the mount, tar would pack the image's own folder.
    const mounted = [
      ...mountsIn(await this.#host.report('storage', this.#app), 'storage run mounts'),
      ...mountsIn(await this.#host.report('docker-options', this.#app), 'docker options run'),
    ];
    const missing = paths.find((wanted) => !mounted.some(({ path }) => path === wanted));
    return missing === undefined ? null : `\`dokku run\` does not mount ${missing}`;
  }

  async #isFile({ source, path }: Mount, type: string, report: Report): Promise<boolean> {
    if (this.#asRoot !== null) return (await outcomeOf(this.#onHost('test', '-f', source))) !== null;
    const isUp = isRunning(report, type);
    if (!isUp && (report.get('deployed') !== 'true' || (await this.#obstacleToRun([path])) !== null))
      return false;
    const start = isUp ? ['enter', this.#app, type] : ['run', this.#app];
    return (await outcomeOf(this.#host.start(...start, 'test', '-f', path))) !== null;
  }

  async #pack(mount: Mount, type: string, flags: readonly string[]): Promise<Readable> {
    const archive = Readable.from(archiveIn((await this.#tar(mount, type, flags)).send('')));
    return archive.compose(createGunzip()).compose(createZstdCompress());
  }

  async #tar({ source, path }: Mount, type: string, flags: readonly string[]): Promise<RemoteProgram> {
    const tar = (folder: string): string[] => ['tar', '-czf', '-', ...flags, '-C', folder, '.'];
    if (this.#asRoot !== null) return this.#onHost(...tar(await this.#folderOf(source)));
    if (isRunning(await this.#host.report('ps', this.#app), type))
      return this.#host.start('enter', this.#app, type, ...tar(path));
    await this.mustWorkStopped([path]);
    return this.#host.start('run', this.#app, ...tar(path));
  }

  async #folderOf(source: string): Promise<string> {
    if (source.startsWith('/')) return source;
    return (
      await text(this.#onHost('docker', 'volume', 'inspect', '--format={{.Mountpoint}}', source).send(''))
    ).trim();
  }

  #onHost(...words: readonly string[]): RemoteProgram {
    return new RemoteProgram(this.#host.ssh, [...(this.#asRoot ?? []), 'env', 'LC_ALL=C', ...words]);
  }
}

function mountsIn(report: Report, label: string): readonly Mount[] {
  return dockerOptions(report, label).flatMap((option) => mountOf(option) ?? []);
}

function isSameMount(a: Mount, b: Mount): boolean {
  return a.source === b.source && a.path === b.path;
}

function isRunning(report: Report, type: string): boolean {
  return report.get(`status ${labelOf(type)} 1`)?.startsWith('running') === true;
}

/** Names a volume after the last part of its mount path. */
export function volumeName(path: string, taken: readonly string[]): string {
  const plain = posix
    .basename(path)
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-');
  const base = /[a-z].*[a-z0-9]/.exec(plain.slice(0, NAME_CHARS_MAX))?.[0] ?? 'storage';
  let name = base;
  for (let number = 2; taken.includes(name); number += 1) name = `${base}-${number}`;
  return name;
}

export async function* archiveIn(output: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  try {
    yield* fromMagic(output, GZIP_MAGIC);
  } catch (error) {
    // GNU tar's archive is complete even if the running app changed a file.
    if (!(error instanceof RemoteError && error.status === 1 && /(?:as|before) we read it/.test(error.said)))
      throw error;
  }
}

/** The output, or null if the command fails. */
function outcomeOf(program: RemoteProgram): Promise<string | null> {
  return text(program.send('')).catch((error: unknown) => {
    if (error instanceof RemoteError) return null;
    throw error;
  });
}
