import { readFile } from 'node:fs/promises';

/** The parts of `docker info` that say where images are stored. */
export type StoreFacts = {
  readonly DockerRootDir?: string;
  readonly DriverStatus?: readonly (readonly string[])[] | null;
  /** Older Engines leave it out. */
  readonly Containerd?: { readonly Address?: string } | null;
};

export function usesContainerdStore({ DriverStatus }: StoreFacts): boolean {
  return DriverStatus?.some(([, value]) => value?.startsWith('io.containerd.snapshotter')) === true;
}

/**
 * The folder that images and containers' files fill. The system's containerd has its own, which Docker's `data-root`
 * does not move. A containerd that the Engine starts itself has another socket, and stores below the Engine's folder.
 */
export async function imageFolderOf(
  facts: StoreFacts,
  configPath = '/etc/containerd/config.toml',
): Promise<string> {
  const isOfSystem = /^(?:unix:\/\/)?(?:\/var)?\/run\/containerd\//.test(facts.Containerd?.Address ?? '');
  if (!usesContainerdStore(facts) || !isOfSystem) return facts.DockerRootDir ?? '';
  // The file is optional. Its tables have keys of the same name.
  const [top = ''] = (await readFile(configPath, 'utf8').catch(() => '')).split(/^\s*\[/m);
  return /^\s*root\s*=\s*["']([^"'\n]+)/m.exec(top)?.[1] ?? '/var/lib/containerd';
}
