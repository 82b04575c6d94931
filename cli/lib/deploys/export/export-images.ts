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
};

const STACK_SCRIPT = join(import.meta.dirname, '../../../../scripts/stack');
const STACK_WITH_POSTGRESQL: Readonly<Record<number, StackSpec>> = { 15: DEFAULT_STACK, 17: NEWEST_STACK };

/** Chooses the image of each service. Databases run on a stack if one fits, so that the export needs no registry. */
export class ExportImages {
  readonly notes = new Set<string>();
  /** The architecture of the images, or `any` until a stack decides it. */
  arch: string;
  readonly #parts: Parts;
  readonly #stack: StackSpec;
  readonly #stacks = new Map<StackSpec, Stack | null>();
  /** By their links, so that most process types share one image. */
  readonly #ofSlug = new Map<string, TypeImage>();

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

  withTar(): Promise<string> {
    return this.#stackOr(this.#stack, `debian:${this.#stack.debian}`);
  }

  async #linkLayer(type: string, below: readonly Layer[]): Promise<Layer | null> {
    const { app, images, folder } = this.#parts;
    const links = linksOf(app.volumes, type);
    const files = below.map(({ file }) => folder.path(`images/${file}`));
    return links.length === 0
      ? null
      : await images.addLayer(`links-${encodeURIComponent(type)}`, linkLayer(links, files));
  }

  async #slugImage(type: string): Promise<TypeImage['fields']> {
    const { app, code, images, folder } = this.#parts;
    const layers = [...(code.slug.layers ?? []), code.slug]
      .filter(({ id }) => id !== ownStackOf(code.slug))
      .map(({ id }) => mustHave(code.layers, id));
    const top = await this.#linkLayer(type, layers);
    if (top !== null) layers.push(top);
    const stack = await this.#fetch(this.#stack);
    if (stack !== null)
      return { image: await images.addPlainImage(app.name, stack.arch, [stack.layer, ...layers]) };
    const dockerfile = top === null ? 'Dockerfile' : `Dockerfile.${encodeURIComponent(type)}`;
    await folder.write(`images/${dockerfile}`, await dockerfileOf(this.#stack, layers));
    this.notes.add(
      `The cluster has no stack image, so the first start builds one from Debian ${this.#stack.debian}. If the app was built on another system, edit images/${dockerfile}`,
    );
    return { build: top === null ? 'images' : { context: 'images', dockerfile } };
  }

  async #stackOr(spec: StackSpec | undefined, official: string): Promise<string> {
    const stack = spec === undefined ? null : await this.#fetch(spec);
    if (stack !== null) return this.#parts.images.addPlainImage('kith/stack', stack.arch, [stack.layer]);
    this.notes.add(`The first start pulls ${official} from Docker Hub`);
    return official;
  }

  async #fetch(spec: StackSpec): Promise<Stack | null> {
    if (!this.#stacks.has(spec)) this.#stacks.set(spec, await this.#download(spec));
    return this.#stacks.get(spec) ?? null;
  }

  async #download({ name }: StackSpec): Promise<Stack | null> {
    const { api, screen, app, images } = this.#parts;
    for (const arch of new Set(this.arch === 'any' ? [process.arch, 'x64', 'arm64'] : [this.arch])) {
      try {
        const files = await api.stream(`/kith/apps/${app.id}/stacks/${name}/${arch}`, { timeoutMs: COPY_MS });
        const layer = await screen.progress(`Saving the stack ${name} for ${dockerArch(arch)}`, () =>
          images.addLayer(`stack-${name}`, failOnStall(files).compose(createZstdDecompress(ZLIB_CHUNKS))),
        );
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
