/* npm does the downloads, so the user's proxy and login settings apply. It checks each against the registry's hash. */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run, type RunError } from '../../../../outside/run.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { World } from '../../line/world.ts';

export type NpmSettings = {
  readonly env: World['env'];
  readonly name: string | undefined;
  readonly registry: string | undefined;
};

const NPM_MS = 30 * 60_000;
/** By default npm waits 10 s and then 60 s, even after a hash mismatch. */
const QUICK_RETRIES = ['--fetch-retry-mintimeout=1000', '--fetch-retry-maxtimeout=3000'];

/** Downloads a version or tag into the empty folder `dir`. @returns the file's path */
export async function downloadPackage(version: string, dir: string, settings: NpmSettings): Promise<string> {
  const { name, registry } = settings;
  if (name === undefined)
    throw new UsageError(
      `"${version}" is not a file, and no npm package is set`,
      'Name your package with --package or KITH_UPGRADE_PACKAGE. The package "kith" on npmjs.com is another project',
    );
  // Other forms would make npm run the scripts of a folder or git repository.
  if (!/^(?:@[a-z0-9][\w.-]*\/)?[a-z0-9][\w.-]*$/.test(name))
    throw new UsageError(`Expected an npm package name, got "${name}"`);
  if (registry !== undefined && !/^https?:\/\/./.test(registry))
    throw new UsageError(`Expected the registry's URL, got "${registry}"`);
  const from = registry === undefined ? [] : [`--registry=${registry}`];
  // A registry for the scope in .npmrc would otherwise override --registry.
  if (registry !== undefined && name.startsWith('@'))
    from.push(`--${name.split('/')[0]}:registry=${registry}`);
  await npm(
    `download ${name}@${version}`,
    ['pack', `${name}@${version}`, '--pack-destination=.', ...from],
    dir,
    settings.env,
  );
  return join(dir, (await readdir(dir))[0] ?? '');
}

/** Installs a package's dependencies for Linux, even on another system. */
export async function installDependencies(home: string, env: World['env']): Promise<void> {
  await rm(join(home, '.npmrc'), { force: true });
  const path = join(home, 'package.json');
  const manifest = JSON.parse(await readFile(path, 'utf8')) as object;
  await writeFile(path, JSON.stringify({ ...manifest, devDependencies: {}, scripts: {} }, null, 2));
  const platform = ['--os=linux', '--libc=glibc', '--include=optional'];
  await npm(
    'install the dependencies',
    ['install', ...platform, '--no-bin-links', '--no-package-lock', '--no-audit', '--no-fund'],
    home,
    env,
  );
}

async function npm(what: string, args: readonly string[], cwd: string, env: World['env']): Promise<void> {
  try {
    await run(
      'npm',
      [...args, ...QUICK_RETRIES, '--ignore-scripts', '--no-update-notifier', '--loglevel=error'],
      { cwd, env, withinMs: NPM_MS },
    );
  } catch (cause) {
    const { tag, stderr, reason } = cause as RunError;
    if (tag === 'missing')
      throw new CliError(`Cannot ${what}: npm is not installed`, {
        hint: 'Install npm, or use the Debian package, which includes its dependencies',
        cause,
      });
    const said = (stderr || reason)
      .replaceAll(/^npm (?:error|ERR!) ?/gm, '')
      .split('\n')
      .slice(0, 2)
      .join(': ');
    throw new CliError(`Cannot ${what}: ${said}`, {
      hint: 'No host was changed. Check the version, and that this computer reaches the registry',
      cause,
    });
  }
}
