import type { ContainerSettings } from './container-types.ts';

const MARK = '[upgrade Kith on this host]';

/** Settings that were stored before format 24 may have a mark before their working folder. */
export function unmarked(stored: ContainerSettings): ContainerSettings {
  const { workingDir, ...others } = stored;
  if (workingDir?.startsWith(MARK) !== true) return stored;
  return workingDir === MARK ? others : { ...stored, workingDir: workingDir.slice(MARK.length) };
}
