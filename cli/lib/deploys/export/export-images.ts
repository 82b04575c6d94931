import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createZstdDecompress } from 'node:zlib';
import type { ImageDefaults } from '../../../../src/dynos/containers/image-defaults.ts';
import { DYNO_UID } from '../../../../src/dynos/containers/users.ts';
import { dockerArch } from '../../../../src/lib/images/manifest.ts';
import { slugFor } from '../../../../src/ledger/releases/type-images.ts';
import { DEFAULT_STACK, findStack, NEWEST_STACK, type StackSpec } from '../../../../src/stacks.ts';
import { failOnStall } from '../../api/stall.ts';
import { ApiError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { COPY_MS } from '../../data/volumes.ts';
import { mustHave, ownStackOf, type Code } from './download-code.ts';
import type { ExportFolder } from './export-folder.ts';
import { ZLIB_CHUNKS, type ImageFolder, type Layer } from './image-folder.ts';
import type { ExportedApp } from './read-app.ts';
import { layerEntries } from './layer-entries.ts';
import { linkLayer, linksOf } from './link-layer.ts';

/** The fields of a Compose service that choose its image, and the image's settings. A slug has none. */
export type TypeImage = {
  readonly fields:
    | { readonly image: string }
    | { readonly build: string | { readonly context: string; readonly dockerfile: string } };
  readonly defaults: ImageDefaults | null;
};

type Stack = { readonly layer: Layer; readonly arch: string };
type Parts = Pick<Context, 'api' | 'screen'> & {
  readonly app: ExportedApp;
  readonly code: Code;
  readonly folder: ExportFolder;
  readonly images: ImageFolder;
  /** See `Layout.suffix`. */
  readonly suffix: string;
};

const STACK_SCRIPT = join(import.meta.dirname, '../../../../scripts/stack');
const STACK_WITH_POSTGRESQL: Readonly<Record<number, StackSpec>> = { 15: DEFAULT_STACK, 17: NEWEST_STACK };
/** What `services/export/volumes` runs. BusyBox's programs are links, and its `tar` cannot unpack sparse files. */
const UNPACKERS = ['bash', 'chown', 'gzip', 'sync', 'tar'];

/** Chooses the image of each service of an app. Databases run on a stack if one fits, so that the export needs no registry. */
export class ExportImages {
  readonly notes = new Set<string>();
  /** The architecture of the images, or `any` until a stack decides it. */
  arch: string;
  readonly #parts: Parts;
  readonly #stack: StackSpec;
  readonly #stacks = new Map<StackSpec, Stack | null>();
  /** By their links, so that most process types share one image. */
  readonly #ofSlug = new Map<string, TypeImage>();
  /** The layers of the app's own images, by the image's name. */
  readonly #own = new Map<string, readonly Layer[]>();

  constructor(parts: Parts) {
    const { slug, layers } = parts.code;
    this.#parts = parts;
    this.#stack = findStack(slug.stack) ?? DEFAULT_STACK;
    this.arch = slugFor(slug, 'web').arch;
    const own = ownStackOf(slug);
    if (own !== undefined) this.#stacks.set(this.#stack, { layer: mustHave(layers, own), arch: this.arch });
  }

  async ofType(type: string): Promise<TypeImage> {
    const { app, code, images } = this.#parts;
    if (code.slug.format !== 'image') {
      const key = JSON.stringify(linksOf(app.volumes, type));
      const image = this.#ofSlug.get(key) ?? { fields: await this.#slugImage(type), defaults: null };
      this.#ofSlug.set(key, image);
      return image;
    }
    const { id, layers = [] } = slugFor(code.slug, type);
    const config = mustHave(code.configs, id);
    const own = layers.map((layer) => mustHave(code.layers, layer.id));
    const top = await this.#linkLayer(type, own);
    const image = await (top === null
      ? images.addImage(app.name, config, own)
      : images.addImage(app.name, withLayer(config, top), [...own, top]));
    this.#own.set(image, own);
    return {
      fields: { image },
      defaults: (JSON.parse(String(config)) as { config?: ImageDefaults }).config ?? {},
    };
  }

  withPostgresql(major: number): Promise<string> {
    return this.#stackOr(STACK_WITH_POSTGRESQL[major], `postgres:${major}`);
  }

  withRedis(): Promise<string> {
    return this.#stackOr(this.#stack, 'redis:8');
  }

  /** One of the app's own images that can unpack volumes, which saves a stack. */
  async ownWithTar(): Promise<string | null> {
    for (const [image, layers] of this.#own) {
      const found = await layerEntries(
        layers.map(({ file }) => this.#parts.folder.path(`images/${file}`)),
        ({ type }, path) => type === 'file' && UNPACKERS.includes(path.replace(/^(?:\/usr)?\/bin\//, '')),
      );
      if (UNPACKERS.every((name) => found.has(`/bin/${name}`) || found.has(`/usr/bin/${name}`))) return image;
    }
    return null;
  }

  /** Whether the export has a stack in any case. */
  get hasStack(): boolean {
    return this.#stacks.get(this.#stack) != null;
  }

  fromHub(official: string): string {
    this.notes.add(`The first start pulls ${official} from Docker Hub`);
    return official;
  }

  withTar(): Promise<string> {
    return this.#stackOr(this.#stack, `debian:${this.#stack.debian}`);
  }

  async #linkLayer(type: string, below: readonly Layer[]): Promise<Layer | null> {
    const { app, images, folder, suffix } = this.#parts;
    const links = linksOf(app.volumes, type);
    const files = below.map(({ file }) => folder.path(`images/${file}`));
    return links.length === 0
      ? null
      : await images.addLayer(`links${suffix}-${encodeURIComponent(type)}`, linkLayer(links, files));
  }

  async #slugImage(type: string): Promise<TypeImage['fields']> {
    const { app, code, images, folder, suffix } = this.#parts;
    const layers = [...(code.slug.layers ?? []), code.slug]
      .filter(({ id }) => id !== ownStackOf(code.slug))
      .map(({ id }) => mustHave(code.layers, id));
    const top = await this.#linkLayer(type, layers);
    if (top !== null) layers.push(top);
    const stack = await this.#fetch(this.#stack);
    if (stack !== null)
      return { image: await images.addPlainImage(app.name, stack.arch, [stack.layer, ...layers]) };
    const dockerfile = `Dockerfile${suffix}${top === null ? '' : `.${encodeURIComponent(type)}`}`;
    await folder.write(`images/${dockerfile}`, await dockerfileOf(this.#stack, layers));
    this.notes.add(
      `The cluster has no stack image, so the first start builds one from Debian ${this.#stack.debian}. If the app was built on another system, edit images/${dockerfile}`,
    );
    return { build: dockerfile === 'Dockerfile' ? 'images' : { context: 'images', dockerfile } };
  }

  async #stackOr(spec: StackSpec | undefined, official: string): Promise<string> {
    const stack = spec === undefined ? null : await this.#fetch(spec);
    if (stack !== null) return this.#parts.images.addPlainImage('kith/stack', stack.arch, [stack.layer]);
    return this.fromHub(official);
  }

  async #fetch(spec: StackSpec): Promise<Stack | null> {
    if (!this.#stacks.has(spec)) this.#stacks.set(spec, await this.#download(spec));
    return this.#stacks.get(spec) ?? null;
  }

  async #download({ name }: StackSpec): Promise<Stack | null> {
    const { api, screen, app, images } = this.#parts;
    const save = async (arch: string, file: string): Promise<Layer> => {
      const files = await api.stream(`/kith/apps/${app.id}/stacks/${name}/${arch}`, { timeoutMs: COPY_MS });
      return await screen.progress(`Saving the stack ${name} for ${dockerArch(arch)}`, () =>
        images.addLayer(file, failOnStall(files).compose(createZstdDecompress(ZLIB_CHUNKS))),
      );
    };
    for (const arch of new Set(this.arch === 'any' ? [process.arch, 'x64', 'arm64'] : [this.arch])) {
      const file = `stack-${name}-${arch}`;
      try {
        const layer = images.findLayer(file) ?? (await save(arch, file));
        this.arch = arch;
        return { layer, arch };
      } catch (error) {
        if (!(error instanceof ApiError) || error.status !== 404) throw error;
      }
    }
    return null;
  }
}

function withLayer(config: Buffer, { diffId }: Layer): Buffer {
  const image = JSON.parse(String(config)) as { rootfs: { diff_ids: string[] }; history?: object[] };
  image.rootfs.diff_ids.push(diffId);
  image.history?.push({ comment: 'Links to kept databases' });
  return Buffer.from(JSON.stringify(image));
}

/** Builds the equivalent of a stack, for clusters whose dynos run on the hosts' own systems. */
export async function dockerfileOf({ debian }: StackSpec, layers: readonly Layer[]): Promise<string> {
  const [, packages = ''] = /^PACKAGES='([^']+)'/m.exec(await readFile(STACK_SCRIPT, 'utf8')) ?? [];
  return `FROM debian:${debian}
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \\
  ${packages.replaceAll('\n', ' \\\n  ')}
RUN groupadd --gid ${DYNO_UID} dyno && useradd --uid ${DYNO_UID} --gid dyno --home-dir /app --shell /bin/bash dyno
${layers.map(({ file }) => `ADD ${file} /\n`).join('')}`;
}
