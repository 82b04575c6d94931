import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { within, withNewestApi, type Engine } from './engine.ts';

const ASK_MS_MAX = 30_000;

/** The parts of `docker info` that say where images are stored. */
export type StoreFacts = {
  readonly DockerRootDir?: string;
  readonly DriverStatus?: readonly (readonly string[])[] | null;
  /** New in API 1.46, which came with Engine 27. */
  readonly Containerd?: { readonly Address?: string } | null;
};

export function usesContainerdStore({ DriverStatus }: StoreFacts): boolean {
  return DriverStatus?.some(([, value]) => value?.startsWith('io.containerd.snapshotter')) === true;
}

export async function storeFactsOf(engine: Engine): Promise<StoreFacts> {
  const ask = (client: Engine): Promise<StoreFacts> =>
    within(ASK_MS_MAX, 'a request for system information', client.info() as Promise<StoreFacts>);
  const facts = await ask(engine);
  if (!usesContainerdStore(facts) || facts.Containerd != null) return facts;
  // The pinned API version leaves out `Containerd`.
  return await ask(await withNewestApi(engine));
}

/**
 * The folder that images and containers' files fill. The system's containerd has its own, which Docker's `data-root`
 * does not move. A containerd that the Engine starts itself has another socket, and stores below the Engine's folder.
 */
export async function imageFolderOf(facts: StoreFacts, root = '/'): Promise<string> {
  const address = facts.Containerd?.Address;
  // By default, an Engine uses the system's containerd if that is running.
  const isOfSystem =
    address === undefined
      ? existsSync(join(root, 'run/containerd/containerd.sock'))
      : /^(?:unix:\/\/)?(?:\/var)?\/run\/containerd\//.test(address);
  if (!usesContainerdStore(facts) || !isOfSystem) return facts.DockerRootDir ?? '';
  const configPath = join(root, 'etc/containerd/config.toml');
  // The file is optional. Its tables have keys of the same name.
  const [top = ''] = (await readFile(configPath, 'utf8').catch(() => '')).split(/^\s*\[/m);
  return /^\s*root\s*=\s*["']([^"'\n]+)/m.exec(top)?.[1] ?? '/var/lib/containerd';
}
