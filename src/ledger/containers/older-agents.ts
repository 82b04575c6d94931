/*
 * An agent below format 10 ignores privileges. It would run a sidecar outside its VPN, or a media server without its
 * library. The settings of such a type are therefore stored with a working folder that is not an absolute path, which
 * Docker rejects. The mark survives when an older agent changes other settings.
 */
import type { ContainerSettings } from './container-types.ts';
import type { Privilege } from './privileges.ts';

const MARK = '[upgrade Kith on this host]';
const ESSENTIAL: ReadonlySet<Privilege['kind']> = new Set(['network_of', 'host_network', 'folder']);
/** Older agents reject an op with a longer path. */
const PATH_CHARS_MAX = 1_024;

export function markedForOlderAgents(
  settings: ContainerSettings,
  privileges: readonly Privilege[] = [],
): ContainerSettings {
  if (settings.isOffline !== true && !privileges.some(({ kind }) => ESSENTIAL.has(kind))) return settings;
  const { workingDir = '' } = settings;
  return { ...settings, workingDir: (MARK + workingDir).slice(0, PATH_CHARS_MAX) };
}

export function unmarked(stored: ContainerSettings): ContainerSettings {
  const { workingDir, ...others } = stored;
  if (workingDir?.startsWith(MARK) !== true) return stored;
  return workingDir === MARK ? others : { ...stored, workingDir: workingDir.slice(MARK.length) };
}
