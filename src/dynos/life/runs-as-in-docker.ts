import type { WantedSlot } from '../placement/types.ts';

/**
 * Docker neither replaces a running container nor limits its start, and images rely on both. They keep queues outside
 * volumes, and migrate data before they listen.
 */
export function runsAsInDocker({ container, isInGroup, isForDocker }: WantedSlot): boolean {
  if (container === undefined) return isForDocker === true;
  return container.hasDockerDefaults ?? (container.isPulled || isInGroup === true || isForDocker === true);
}
