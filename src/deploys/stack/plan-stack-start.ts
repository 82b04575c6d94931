/** What a starting agent finds on a host with a Docker Engine. */
export type StackAtStart = {
  readonly isPresent: boolean;
  /** The ledger names an image that the Engine lacks, so the running agent will import it. */
  readonly isOutdated: boolean;
  /** The runtime is `auto`, and last ran dynos as processes. */
  readonly usedProcesses: boolean;
  /** The cluster has just come from a backup. Its apps must not start as processes because the empty one used those. */
  readonly isRestoring?: boolean;
  /** Dynos have outlived the last agent. */
  readonly hasDynos: boolean;
  /** Docker has the image for helper containers, which is all that running dynos need. */
  readonly hasToolbox?: boolean;
  /** The agent has restarted after an import. If that import failed, it must not restart for ever. */
  readonly hasRestarted: boolean;
};

/**
 * - `skip`: start at once; the running agent imports the image if necessary.
 * - `background`: start at once, and install the image meanwhile.
 * - `wait`: install the image first.
 * - `without-dynos`: if the import is slow, serve without dynos and restart when it ends.
 */
export type StackStart = 'skip' | 'background' | 'wait' | 'without-dynos';

export function planStackStart(found: StackAtStart): StackStart {
  const { isPresent, isOutdated, usedProcesses, hasDynos, hasRestarted, isRestoring = false } = found;
  if (isPresent) return isOutdated ? 'skip' : 'wait';
  if (hasRestarted || (isOutdated && usedProcesses && !isRestoring)) return 'skip';
  if (!hasDynos) return 'without-dynos';
  // An agent that cannot see its dynos would report them gone, and they would run twice. Their router still serves.
  return usedProcesses || found.hasToolbox === true ? 'background' : 'wait';
}
