import { rmSync, statSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import {
  hostsToServe,
  newerVersion,
  type UpgradeHostResource,
  type UpgradeResource,
} from '../../../../src/api/hosts/upgrade.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { mustHaveIntegrity, openPackage } from './kith-package.ts';
import { downloadPackage, type NpmSettings } from './npm.ts';
import { readUpgrade } from './progress.ts';
import { sendBundles } from './send-bundle.ts';
import { sendSigned } from './send-signed.ts';

export type UpgradeOptions = {
  /** A package file, or a version or tag of `packageName` on npm. */
  readonly source: string;
  readonly packageName?: string | undefined;
  readonly registry?: string | undefined;
  /** The hash that the file must have. */
  readonly integrity?: string | undefined;
  readonly downgrade?: boolean;
};

/**
 * Checks a package and sends it to the cluster, whose agents do the rest. No host changes before the last request.
 * @returns null if all hosts already run it
 */
export async function startUpgrade(
  context: Context,
  { source, packageName, registry, integrity, downgrade = false }: UpgradeOptions,
): Promise<UpgradeResource | null> {
  const { api, world } = context;
  const before = await readUpgrade(context);
  const { id, hosts, state, key, site_hosts: atSites = [] } = before;
  if (state === 'rolling')
    throw new CliError('An upgrade is already in progress', {
      hint: 'See `kith upgrade:status`, or run `kith upgrade:cancel`',
    });
  return inTempDir(async (dir) => {
    const file = await findFile(context, source, dir, { env: world.env, name: packageName, registry });
    if (integrity !== undefined) await mustHaveIntegrity(file, integrity);
    if (key != null) {
      const after = await sendSigned(context, file, [...hosts, ...atSites], downgrade);
      return after.id === id ? warnOfSameVersion(context, after.hosts[0]?.version ?? '') : after;
    }
    const kith = await openPackage(file, join(dir, 'kith'));
    const { version } = kith;
    if (!downgrade) mustNotBeOlder(version, hosts);
    if (hostsToServe(before, version).every((host) => host.version === version))
      return warnOfSameVersion(context, version);
    const bundles = await sendBundles(context, kith, [...hosts, ...atSites]);
    return api.put('/kith/upgrade', { version, bundles, downgrade });
  });
}

async function findFile(
  { screen, world }: Context,
  source: string,
  dir: string,
  npm: NpmSettings,
): Promise<string> {
  const path = resolve(world.cwd, source);
  if (statSync(path, { throwIfNoEntry: false })?.isFile() === true) return path;
  if (!/^\w[\w.+-]*$/.test(source) || /\.(?:tgz|tar|gz|zst|deb)$/i.test(source))
    throw new UsageError(`"${path}" is not a file`, 'Give a package file, or a version such as 0.2.0');
  return screen.progress(`Downloading ${source}`, () => downloadPackage(source, dir, npm));
}

function warnOfSameVersion({ screen }: Context, version: string): null {
  screen.warn(`All hosts already run Kith ${version}. Nothing was changed.`);
  return null;
}

function mustNotBeOlder(version: string, hosts: readonly UpgradeHostResource[]): void {
  const newer = newerVersion(version, hosts);
  if (newer !== null)
    throw new UsageError(
      `Kith ${version} is older than the running version, ${newer}`,
      'Add --downgrade to go back to it',
    );
}

/** The folder grows to hundreds of MB, so it is also removed after Ctrl-C. */
async function inTempDir<T>(work: (dir: string) => Promise<T>): Promise<T> {
  const dir = await mkdtemp(join(tmpdir(), 'kith-upgrade-'));
  const remove = (): void => rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  const interrupt = (): void => {
    remove();
    process.exit(130);
  };
  process.once('SIGINT', interrupt);
  try {
    return await work(dir);
  } finally {
    process.off('SIGINT', interrupt);
    remove();
  }
}
