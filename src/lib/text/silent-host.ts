export const CUT_OFF_ADVICE =
  "Check this host's cable and network, and look at the cluster from another host";

/**
 * Null if this host sees a majority. Also null with two hosts, where a dead one always leaves none.
 * @param states of all members, including this one
 */
export function cutOffText(states: readonly string[]): string | null {
  const seen = states.filter((state) => state === 'alive').length;
  if (states.length < 3 || 2 * seen > states.length) return null;
  return `This host sees only ${seen} of ${states.length} hosts, so it is probably the one that is cut off`;
}

export const TWO_WRITERS = 'its apps may go on writing, and those writes are never merged';

/** For a host on which Kith cannot stop anything. */
export function mustBeOff(host: string): string {
  return `Make sure that ${host} is really off. If it still runs, ${TWO_WRITERS}`;
}
