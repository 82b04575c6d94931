import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { pack, type Header } from 'tar-stream';
import { eventually } from './eventually.ts';
import { freePort } from './free-port.ts';
import { tempDir } from './temp-dir.ts';

/** Text by path, or text with `uid`, `gid` and `mode`. A path that ends with a slash is a folder. The default mode is 755. */
export type ImageFiles = Readonly<
  Record<string, string | (Partial<Header> & { readonly content?: string | Buffer })>
>;

export type ImageSpec = {
  /** `Cmd`, `Entrypoint`, `Env`, `User`, `ExposedPorts`, `Volumes`, `Healthcheck`… */
  readonly config?: Readonly<Record<string, unknown>>;
  /** The top layer. */
  readonly files?: ImageFiles;
  /** Leaves out the bottom layer, which has BusyBox and the users `root`, `app` (999) and `nobody`. */
  readonly isBare?: boolean;
  readonly architecture?: string;
  /** `gzip` uses Docker's media types, and `zstd` those of OCI. */
  readonly compression?: 'gzip' | 'zstd';
};

export type Descriptor = { readonly mediaType: string; readonly digest: string; readonly size: number };

export type TestImage = {
  readonly descriptor: Descriptor;
  readonly manifest: Buffer;
  readonly config: Buffer;
  /** Compressed. */
  readonly layers: readonly Buffer[];
};

export type TestRegistry = AsyncDisposable & {
  /** `127.0.0.1:PORT` */
  readonly host: string;
  /** Lets the peer's cluster pull from this registry. */
  allow(peer: { kith(words: string[]): Promise<unknown> }): Promise<void>;
  /** Pushes an image as `NAME[:TAG]`, or several under one index. Returns the name to deploy. */
  push(name: string, spec: ImageSpec | ImageSpec[]): Promise<string>;
  /** Removes all tags of a repository. */
  remove(name: string): Promise<void>;
};

export const OWN_ARCHITECTURE = process.arch === 'arm64' ? 'arm64' : 'amd64';

const INDEX = 'application/vnd.oci.image.index.v1+json';
export const MEDIA_TYPES = {
  gzip: {
    manifest: 'application/vnd.docker.distribution.manifest.v2+json',
    config: 'application/vnd.docker.container.image.v1+json',
    layer: 'application/vnd.docker.image.rootfs.diff.tar.gzip',
  },
  zstd: {
    manifest: 'application/vnd.oci.image.manifest.v1+json',
    config: 'application/vnd.oci.image.config.v1+json',
    layer: 'application/vnd.oci.image.layer.v1.tar+zstd',
  },
};
const APPLETS = `[ awk cat chmod chown cp cut date echo env false find grep head hostname httpd id kill ln ls mkdir mv nc
  netstat nslookup printf ps pwd rm sed sh sleep start-stop-daemon stat su tail tee test timeout touch tr true wc wget whoami`;

/** An image whose server responds with `text` on a fixed port. */
export function webImage(text: string, port = 80): ImageSpec {
  return {
    files: { 'www/index.html': text },
    config: { Cmd: ['httpd', '-f', '-p', String(port), '-h', '/www'], ExposedPorts: { [`${port}/tcp`]: {} } },
  };
}

export async function makeImage(spec: ImageSpec): Promise<TestImage> {
  const { files = {}, architecture = OWN_ARCHITECTURE, compression = 'gzip' } = spec;
  const types = MEDIA_TYPES[compression];
  const tars = await Promise.all((spec.isBare === true ? [files] : [await busyBox(), files]).map(tarOf));
  const layers = tars.map((tar) =>
    compression === 'gzip' ? gzipSync(tar, { level: 1 }) : zstdCompressSync(tar),
  );
  const config = json({
    architecture,
    os: 'linux',
    config: { Env: ['PATH=/usr/local/bin:/usr/bin:/bin'], ...spec.config },
    rootfs: { type: 'layers', diff_ids: tars.map(digestOf) },
  });
  const manifest = json({
    schemaVersion: 2,
    mediaType: types.manifest,
    config: describe(types.config, config),
    layers: layers.map((layer) => describe(types.layer, layer)),
  });
  return { descriptor: describe(types.manifest, manifest), manifest, config, layers };
}

/** Starts Debian's `docker-registry` on loopback, with plain HTTP and no login. */
export async function startRegistry(): Promise<TestRegistry> {
  const dir = await tempDir('kith-registry-');
  const host = `127.0.0.1:${await freePort()}`;
  const settings = join(dir.path, 'config.yml');
  const storage = { filesystem: { rootdirectory: dir.path } };
  await writeFile(settings, json({ version: '0.1', storage, http: { addr: host } }));
  const server = spawn('docker-registry', ['serve', settings], { stdio: 'ignore' });
  await once(server, 'spawn');
  const exited = once(server, 'exit');
  await eventually(async () => (await fetch(`http://${host}/v2/`)).ok);
  return {
    host,
    async allow(peer) {
      await peer.kith(['networks:allow', '127.0.0.1']);
      await peer.kith(['registries:add', host, '--plain-http', '--shared']);
    },
    async push(name, spec) {
      const [repository = '', tag = 'latest'] = name.split(':');
      const base = `http://${host}/v2/${repository}`;
      await (Array.isArray(spec) ? pushIndex(base, spec, tag) : pushImage(base, spec, tag));
      return `${host}/${name}`;
    },
    remove: (name) => rm(join(dir.path, 'docker/registry/v2/repositories', name), { recursive: true }),
    async [Symbol.asyncDispose]() {
      server.kill();
      await exited;
      await dir[Symbol.asyncDispose]();
    },
  };
}

export function digestOf(bytes: Buffer): string {
  return `sha256:${hash('sha256', bytes)}`;
}

async function pushImage(base: string, spec: ImageSpec, tag?: string): Promise<Descriptor> {
  const { descriptor, manifest, config, layers } = await makeImage(spec);
  for (const blob of [config, ...layers]) {
    if ((await fetch(`${base}/blobs/${digestOf(blob)}`, { method: 'HEAD' })).ok) continue;
    const { headers } = await fetch(`${base}/blobs/uploads/`, { method: 'POST' });
    await put(`${headers.get('location')}&digest=${digestOf(blob)}`, 'application/octet-stream', blob);
  }
  await put(`${base}/manifests/${tag ?? descriptor.digest}`, descriptor.mediaType, manifest);
  return descriptor;
}

async function pushIndex(base: string, specs: readonly ImageSpec[], tag: string): Promise<void> {
  const manifests = [];
  for (const spec of specs) {
    const { architecture = OWN_ARCHITECTURE } = spec;
    // BuildKit lists attestations as `unknown/unknown`.
    const os = architecture === 'unknown' ? 'unknown' : 'linux';
    manifests.push({ ...(await pushImage(base, spec)), platform: { os, architecture } });
  }
  await put(`${base}/manifests/${tag}`, INDEX, json({ schemaVersion: 2, mediaType: INDEX, manifests }));
}

async function put(url: string, type: string, bytes: Buffer): Promise<void> {
  const response = await fetch(url, {
    method: 'PUT',
    headers: { 'Content-Type': type },
    body: new Uint8Array(bytes),
  });
  if (!response.ok) throw new Error(`PUT ${url} failed: ${await response.text()}`);
}

async function busyBox(): Promise<ImageFiles> {
  const link = { type: 'symlink', linkname: 'busybox' } as const;
  return {
    'bin/busybox': { content: await readFile('/bin/busybox') },
    ...Object.fromEntries(APPLETS.split(/\s+/).map((name) => [`bin/${name}`, link])),
    'etc/passwd': 'root:x:0:0::/root:/bin/sh\napp:x:999:999::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n',
    'etc/group': 'root:x:0:\napp:x:999:\nnobody:x:65534:\n',
    'root/': '',
    'run/': '',
    'tmp/': { mode: 0o1777 },
  };
}

/** Every folder gets an entry, because some storage drivers make implicit ones accessible only to root. */
export function tarOf(files: ImageFiles): Promise<Buffer> {
  const all = new Map(Object.entries(files).map(([path, file]) => [path.replace(/^\//, ''), file]));
  for (const path of all.keys()) {
    const folder = `${dirname(path)}/`;
    if (folder !== './' && !all.has(folder)) all.set(folder, '');
  }
  const tar = pack();
  for (const [name, file] of [...all].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const { content = '', ...header } = typeof file === 'string' ? { content: file } : file;
    const type = name.endsWith('/') ? 'directory' : 'file';
    tar.entry({ type, mode: 0o755, mtime: new Date(0), ...header, name }, content);
  }
  tar.finalize();
  return buffer(tar);
}

function describe(mediaType: string, bytes: Buffer): Descriptor {
  return { mediaType, digest: digestOf(bytes), size: bytes.length };
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}
