import { createHash } from 'node:crypto';
import { existsSync, realpathSync } from 'node:fs';
import { totalmem } from 'node:os';
import type Docker from 'dockerode';
import type { AppId } from '../../../../src/ids.ts';
import { isGone } from '../../../lib/docker/docker.ts';
import { findEngine, isRefusal } from '../../../lib/docker/engine.ts';
import { certificateFiles } from './build-certificates.ts';
import { hideLentImages } from '../images/base-images.ts';
import { cachedApps, removeCache } from '../images/engine-caches.ts';
import { removeUnlessUsed } from '../images/cached-steps.ts';
import { BULK_CONTAINER } from '../../../../src/lib/limits/give-way.ts';

/** The Docker Engine that runs builds, and the settings for their containers. */
export type BuildEngine = {
  readonly docker: Docker;
  /** The stack image. */
  readonly image: string;
  /** A Docker network that reaches the internet but not this host. */
  readonly network: string;
  /** Distinguishes this peer's containers and images from those of other peers on the same Engine. */
  readonly owner: string;
  readonly memoryMiB: number;
};

/**
 * Marks build containers. Differs from the runtime's label, because the runtime removes containers it does not know.
 */
export const BUILD_LABEL = 'kith.builds';
/** Created and firewalled by the Docker runtime. */
const NETWORK = 'kith';
const MEMORY_MIB_MAX = 4_096;
const MIB = 2 ** 20;
const PROXY_KEYS = ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY', 'http_proxy', 'https_proxy', 'no_proxy'];

/** Build containers inherit the host's trusted CAs and package tool settings, as process builds do. */
const CERTIFICATES = ['/etc/ssl/certs', '/usr/share/ca-certificates', '/usr/local/share/ca-certificates'];
const TOOL_SETTINGS = ['/etc/pip.conf', '/etc/npmrc', '/etc/gemrc', '/etc/gitconfig'];

/** Connects to Docker and removes build containers left by a previous agent. Returns null if no Engine responds. */
export async function openBuildEngine(dir: string, image: string): Promise<BuildEngine | null> {
  const docker = await findEngine();
  if (docker === null) return null;
  const owner = createHash('sha256').update(dir).digest('hex').slice(0, 16);
  const memoryMiB = Math.min(MEMORY_MIB_MAX, Math.floor(totalmem() / MIB / 2));
  const engine = { docker, image, network: NETWORK, owner, memoryMiB };
  // The clean-up after each build tries again, and logs the failure.
  await removeLeftovers(engine).catch((error: unknown) => {
    if (!isRefusal(error)) throw error;
  });
  return engine;
}

export function buildLimits({
  memoryMiB,
}: Pick<BuildEngine, 'memoryMiB'>): Record<'Memory' | 'MemorySwap' | 'CpuShares' | 'OomScoreAdj', number> {
  const bytes = memoryMiB * MIB;
  return { Memory: bytes, MemorySwap: bytes, ...BULK_CONTAINER };
}

/** The proxy settings, which a Dockerfile can use without declaring them. */
export function proxiesIn(env: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(env).filter(([key]) => PROXY_KEYS.includes(key)));
}

/** Removes all of this peer's build containers, and the names of private base images. Call it only while no build is running. */
export async function removeLeftovers({ docker, owner }: BuildEngine): Promise<void> {
  const filters = { label: [`${BUILD_LABEL}=${owner}`] };
  const containers = await docker.listContainers({ all: true, filters });
  const removals = containers.map(({ Id }) => removeContainer(docker.getContainer(Id)));
  await Promise.allSettled(removals);
  await hideLentImages(docker, owner);
  await Promise.all(removals);
}

export async function removeContainer(container: Docker.Container): Promise<void> {
  try {
    await container.remove({ force: true, v: true });
  } catch (error) {
    if (!isGone(error)) throw error;
  }
}

/** The name of the app's latest Dockerfile image, which serves as the cache for its next build. */
export function buildImageName(owner: string, app: AppId): string {
  return `kith/build:${owner}.${app}`;
}

/** Removes the cached images and BuildKit caches of apps for which `isLive` is false. */
export async function removeOldImages(
  { docker, owner }: BuildEngine,
  isLive: (app: AppId) => boolean,
): Promise<void> {
  for (const app of await cachedApps({ docker, owner }))
    if (!isLive(app)) await removeCache({ docker, owner }, app);
  const prefix = buildImageName(owner, '' as AppId);
  const images = await docker.listImages({ filters: { reference: [`${prefix}*`] } });
  for (const tag of images.flatMap(({ RepoTags }) => RepoTags ?? [])) {
    const [app = ''] = tag.slice(prefix.length).split('.');
    if (!tag.startsWith(prefix) || isLive(app as AppId)) continue;
    // An image that is in use stays until the next cleanup.
    await removeUnlessUsed(docker, tag);
  }
}

/** The host's CA certificates and package tool settings, which a build needs for network access. */
export function networkSettings(env: Readonly<Record<string, string>>): readonly string[] {
  const isInside = (path: string): boolean => CERTIFICATES.some((folder) => path.startsWith(`${folder}/`));
  const named = certificateFiles(env);
  const others = [...named, ...named.map((path) => realpathSync(path))].filter((path) => !isInside(path));
  return [...new Set([...CERTIFICATES, ...TOOL_SETTINGS, ...others])].filter((path) => existsSync(path));
}
