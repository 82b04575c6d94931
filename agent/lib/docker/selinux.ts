import type { ContainerCreateOptions, MountSettings } from 'dockerode';
import { within, type Engine } from './engine.ts';

const ASK_MS_MAX = 15_000;
/** The host depends on the labels of these files. */
const OF_THE_SYSTEM = /^\/(?:proc|sys|dev|etc|usr|s?bin|lib|lib64|opt\/kith)(?:\/|$)/;

const known = new WeakMap<Engine, boolean>();

/**
 * Lets a container use its bind mounts if the Engine enforces SELinux. They must all be Kith's own files. Only `Binds`
 * can ask for a label, and `z` is the one that containers share.
 * @param seesHost it will also get files of the host. Those are never relabelled, so SELinux must not confine it.
 */
export async function withSelinuxLabels(
  engine: Engine,
  options: ContainerCreateOptions,
  seesHost: boolean = false,
): Promise<ContainerCreateOptions> {
  if (!(await hasSelinux(engine))) return options;
  const { Mounts = [], Binds = [], SecurityOpt = [] } = options.HostConfig ?? {};
  const labelled = Mounts.filter(needsLabel).map(
    ({ Source, Target, ReadOnly }) => `${Source}:${Target}:${ReadOnly === true ? 'ro' : 'rw'},z`,
  );
  const change = seesHost
    ? { SecurityOpt: [...(SecurityOpt as string[]), 'label=disable'] }
    : { Mounts: Mounts.filter((mount) => !needsLabel(mount)), Binds: [...Binds, ...labelled] };
  return { ...options, HostConfig: { ...options.HostConfig, ...change } };
}

/** `Binds` cannot express a path with a colon. */
function needsLabel({ Type, Source, Target }: MountSettings): boolean {
  return Type === 'bind' && !OF_THE_SYSTEM.test(Source) && !(Source + Target).includes(':');
}

async function hasSelinux(engine: Engine): Promise<boolean> {
  if (!known.has(engine)) {
    const info = (await within(ASK_MS_MAX, 'a request for system information', engine.info())) as {
      readonly SecurityOptions?: readonly string[] | null;
    };
    known.set(engine, info.SecurityOptions?.includes('name=selinux') === true);
  }
  return known.get(engine) === true;
}
