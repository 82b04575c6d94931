import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { must, run } from './kith.ts';

/** The commit of Kith 0.24.0. */
export const PREVIOUS_RELEASE = '6bf97d49';
const LONG = { withinMs: 1_200_000 };

/** Runs `npm pack` on the checkout `source`. @returns the package's path in the folder `to` */
export async function packKith(source: string, to: string): Promise<string> {
  const { stdout } = must(await run('npm', ['pack', '--ignore-scripts=false', source], { ...LONG, cwd: to }));
  return join(to, stdout.trim().split('\n').at(-1) ?? '');
}

/**
 * Builds the npm package of a commit in `dir`, and installs it with the dependencies of that commit's lockfile.
 * Only the compiler is today's.
 * @returns the path of its `kith`
 */
export async function installOldPackage(commit: string, dir: string): Promise<string> {
  const source = await checkOut(commit, dir);
  must(await run('tar', ['-xzf', await packKith(source, dir), '-C', dir]));
  renameSync(join(source, 'node_modules'), join(dir, 'package', 'node_modules'));
  return join(dir, 'package', 'cli', 'kith');
}

/** Builds the Debian package of a commit in `dir`. @returns its path */
export async function buildOldDebianPackage(commit: string, dir: string): Promise<string> {
  const options = { ...LONG, cwd: await checkOut(commit, dir) };
  must(await run(process.execPath, ['scripts/build.ts'], options));
  return must(await run(process.execPath, ['scripts/deb.ts'], options)).stdout.trim();
}

async function checkOut(commit: string, dir: string): Promise<string> {
  const source = join(dir, 'source');
  mkdirSync(source, { recursive: true });
  const archived = await run('git', ['archive', '--output', `${source}.tar`, commit]);
  if (archived.status !== 0)
    throw new Error(
      `Cannot read the commit ${commit}. In a shallow clone, run \`git fetch --unshallow\`\n${archived.stderr}`,
    );
  must(await run('tar', ['-xf', `${source}.tar`, '-C', source]));
  const flags = ['--omit=dev', '--ignore-scripts', '--prefer-offline', '--no-audit'];
  must(await run('npm', ['ci', ...flags], { ...LONG, cwd: source }));
  return source;
}
