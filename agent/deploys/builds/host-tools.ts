import { mkdir, readFile, realpath, symlink } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** Host programs that buildpacks may use outside the system folders: the agent's Node, and npm. */
export type HostTools = {
  /** A folder of symlinks, to put first on PATH. */
  readonly bin: string;
  /** The targets of those symlinks. */
  readonly targets: readonly string[];
};

/** Creates `dir/bin` with links to the agent's `node` and, if installed, `npm` and `npx`. */
export async function makeHostTools(dir: string, searchPath: string): Promise<HostTools> {
  const bin = join(dir, 'bin');
  await mkdir(bin, { recursive: true, mode: 0o755 });
  const node = await realpath(process.execPath);
  await symlink(node, join(bin, 'node'));
  const npm = await findNpm(node, searchPath);
  if (npm === null) return { bin, targets: [node] };
  await symlink(join(npm, 'bin', 'npm-cli.js'), join(bin, 'npm'));
  await symlink(join(npm, 'bin', 'npx-cli.js'), join(bin, 'npx'));
  return { bin, targets: [node, npm] };
}

/** Finds the npm package folder through PATH, next to the agent's Node, or among Kith's dependencies. */
async function findNpm(node: string, searchPath: string): Promise<string | null> {
  const links = searchPath.split(':').map((folder) => join(folder, 'npm'));
  const beside = join(dirname(node), '..', 'lib', 'node_modules', 'npm', 'bin', 'npm-cli.js');
  const own = (createRequire(import.meta.url).resolve.paths('npm') ?? []).map((folder) =>
    join(folder, 'npm', 'bin', 'npm-cli.js'),
  );
  for (const candidate of [...links, beside, ...own]) {
    try {
      const root = dirname(dirname(await realpath(candidate)));
      const manifest: unknown = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
      if (typeof manifest === 'object' && manifest !== null && 'name' in manifest && manifest.name === 'npm')
        return root;
    } catch {
      // Missing, or a version manager's wrapper script. Try the next candidate.
      continue;
    }
  }
  return null;
}
