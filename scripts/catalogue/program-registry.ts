import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { parseImageName } from '../../src/lib/names/image-name.ts';
import {
  digestOf,
  MEDIA_TYPES,
  OWN_ARCHITECTURE,
  tarOf,
  type Descriptor,
  type ImageFiles,
} from '../../test/helpers/images.ts';
import { inNetwork } from '../lib/agent-process.ts';
import { must, run } from '../lib/kith.ts';
import { LAPTOP } from '../netlab/network.ts';
import { PROGRAMS, type Program } from './programs.ts';

export const MIRROR = `${LAPTOP.ipv4}:5000`;

/** Delete this folder to get newer programs. */
export const CACHE = join(homedir(), '.cache', 'kith-catalogue');
const PACK_MS = 3_600_000;
const TYPES = MEDIA_TYPES.zstd;

/** A registry, by default on the lab's laptop. It gets images of real programs under the names of their upstream images. */
export class ProgramRegistry implements Disposable {
  readonly #network: string | null;
  readonly #host: string;
  readonly #dir: string;
  readonly #server: ChildProcess;

  constructor(network: string | null, dir: string, host: string = MIRROR) {
    this.#host = host;
    this.#network = network;
    this.#dir = dir;
    const settings = join(dir, 'registry.yml');
    const storage = { filesystem: { rootdirectory: join(dir, 'registry') } };
    writeFileSync(settings, JSON.stringify({ version: '0.1', storage, http: { addr: host } }));
    const [command, ...front] = this.#command('docker-registry');
    this.#server = spawn(command, [...front, 'serve', settings], { stdio: 'ignore' });
  }

  /** @param env further variables, which make a new version of the image */
  async push(image: string, env: readonly string[] = []): Promise<void> {
    const { repository, reference } = parseImageName(image);
    const program = PROGRAMS[repository];
    assert(program !== undefined, `${repository} has no real program`);
    const base = `http://${this.#host}/v2/${repository}`;
    const layers = [];
    const diffs = [];
    for (const name of ['base', ...program.layers]) {
      const [diff = '', digest = ''] = await packLayer(name);
      diffs.push(diff);
      layers.push(await this.#pushFile(base, TYPES.layer, join(CACHE, `${name}.zst`), digest));
    }
    const top = await tarOf(filesOf(program));
    layers.push(await this.#pushBytes(base, TYPES.layer, zstdCompressSync(top)));
    const config = await this.#pushBytes(
      base,
      TYPES.config,
      configOf({ ...program, env: [...(program.env ?? []), ...env] }, [...diffs, digestOf(top)]),
    );
    const manifest = JSON.stringify({ schemaVersion: 2, mediaType: TYPES.manifest, config, layers });
    await this.#curl(
      '-XPUT',
      '-H',
      `Content-Type: ${TYPES.manifest}`,
      '-d',
      manifest,
      `${base}/manifests/${reference}`,
    );
  }

  [Symbol.dispose](): void {
    this.#server.kill();
  }

  #command(program: string): [string, ...string[]] {
    return this.#network === null ? [program] : inNetwork(this.#network, program);
  }

  #pushBytes(base: string, mediaType: string, bytes: Buffer): Promise<Descriptor> {
    const file = join(this.#dir, 'blob');
    writeFileSync(file, bytes);
    return this.#pushFile(base, mediaType, file, digestOf(bytes));
  }

  async #pushFile(base: string, mediaType: string, file: string, digest: string): Promise<Descriptor> {
    const location = await this.#curl('-XPOST', '-w', '%header{location}', `${base}/blobs/uploads/`);
    await this.#curl('-T', file, `${location}&digest=${digest}`);
    return { mediaType, digest, size: statSync(file).size };
  }

  async #curl(...args: readonly string[]): Promise<string> {
    const [command, ...front] = this.#command('curl');
    return must(await run(command, [...front, '-fsS', '--noproxy', '*', ...args])).stdout;
  }
}

/** Returns the layer's digests before and after compression. */
async function packLayer(name: string): Promise<readonly string[]> {
  const digests = join(CACHE, `${name}.sha256`);
  if (!existsSync(digests)) {
    process.stdout.write(`Packing ${name} into ${CACHE}\n`);
    mkdirSync(CACHE, { recursive: true });
    must(
      await run(join(import.meta.dirname, 'pack-layer.sh'), [CACHE, name, process.execPath], {
        withinMs: PACK_MS,
      }),
    );
  }
  return (readFileSync(digests, 'utf8').match(/^\w+/gm) ?? []).map((hex) => `sha256:${hex}`);
}

function filesOf({ files = {}, account, folders = [], volumes = [] }: Program): ImageFiles {
  const [name, uid] = account ?? ['nobody', 65_534];
  return {
    'etc/passwd': `root:x:0:0::/root:/bin/sh\n${name}:x:${uid}:${uid}::/home/${name}:/bin/sh\n`,
    'etc/group': `root:x:0:\n${name}:x:${uid}:\n`,
    ...Object.fromEntries(
      [...folders, ...volumes].map((path) => [`${path}/`, account ? { uid, gid: uid } : {}]),
    ),
    ...Object.fromEntries(
      Object.entries(files).map(([path, file]) => [
        path,
        readFileSync(join(import.meta.dirname, 'files', file), 'utf8'),
      ]),
    ),
  };
}

function configOf(program: Program, diffs: readonly string[]): Buffer {
  const { env = [], ports, volumes = [] } = program;
  const config = {
    Entrypoint: ['/start'],
    Env: ['PATH=/usr/local/bin:/usr/sbin:/usr/bin:/opt/conda/bin', 'LANG=C.UTF-8', ...env],
    ExposedPorts: Object.fromEntries(ports.map((port) => [`${port}/tcp`, {}])),
    Volumes: Object.fromEntries(volumes.map((path) => [path, {}])),
    ...program.config,
  };
  const rootfs = { type: 'layers', diff_ids: diffs };
  return Buffer.from(JSON.stringify({ architecture: OWN_ARCHITECTURE, os: 'linux', config, rootfs }));
}
