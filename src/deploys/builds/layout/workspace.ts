/** A group of packages that one tool builds together. */
export type Workspace = {
  readonly tool: 'node' | 'deno' | 'go' | 'uv' | 'java';
  readonly root: string;
  /** The folders of the other packages that the app needs, each after its own dependencies. */
  readonly packages: readonly string[];
  /** Shared files and folders, such as the lock file. They need not exist. */
  readonly shared: readonly string[];
};

/** All that `first` needs, each after its own dependencies. A cycle is cut where it closes. */
export async function neededBy(
  first: string,
  dependenciesOf: (folder: string) => readonly string[] | Promise<readonly string[]>,
): Promise<readonly string[]> {
  const seen = new Set([first]);
  const order: string[] = [];
  const visit = async (folder: string): Promise<void> => {
    for (const next of await dependenciesOf(folder)) {
      if (seen.has(next)) continue;
      seen.add(next);
      await visit(next);
      order.push(next);
    }
  };
  await visit(first);
  return order;
}
