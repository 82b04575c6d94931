/**
 * Creates a container with those of the `optional` host paths that the Engine can see. An Engine in a snap or a virtual
 * machine has a different `/etc` and `/usr`, and rejects a container at the first path that it lacks.
 */
export async function createWithVisible<Container>(
  optional: readonly string[],
  create: (paths: readonly string[]) => Promise<Container>,
): Promise<Container> {
  try {
    return await create(optional);
  } catch (error) {
    const missing = /bind source path does not exist: (.*\S)/.exec(String(error))?.[1];
    const others = optional.filter((path) => path !== missing);
    if (others.length === optional.length) throw error;
    return createWithVisible(others, create);
  }
}
