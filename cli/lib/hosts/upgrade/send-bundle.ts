import { createReadStream, createWriteStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createZstdCompress } from 'node:zlib';
import { NO_DEADLINE, streamOutput } from '../../../../outside/run.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { digest, type KithPackage } from './kith-package.ts';
import { installDependencies } from './npm.ts';
import type { HostKind } from '../../../../src/api/hosts/upgrade.ts';
import { packInstallation, PLAIN_TAR } from '../service/pack-installation.ts';
import type { Arch } from '../service/production-modules.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

const ARCHITECTURES: readonly Arch[] = ['x64', 'arm64'];

/** A host that is off may be of any architecture. */
export function architecturesOf(hosts: readonly HostKind[]): readonly Arch[] {
  return ARCHITECTURES.filter((arch) => hosts.some((host) => (host.arch ?? arch) === arch));
}

/** Uploads the package with its dependencies. @returns the blobs' ids by architecture */
export async function sendBundles(
  context: Context,
  kith: KithPackage,
  hosts: readonly HostKind[],
): Promise<Readonly<Record<string, string>>> {
  const { screen, world } = context;
  if (!kith.hasDependencies)
    await screen.progress('Installing dependencies', () => installDependencies(kith.home, world.env));
  const bundles: Record<string, string> = {};
  for (const arch of architecturesOf(hosts)) {
    const home = `${kith.home}-${arch}`;
    try {
      await screen.progress(`Packing Kith ${kith.version} for ${arch}`, () =>
        packInstallation(home, { from: kith.home, arch, isBuilt: true }),
      );
    } catch (error) {
      // Without internet, a Debian package still serves the hosts of its architecture.
      if (!kith.isDebian || !(error instanceof CliError)) throw error;
      screen.warn(`Skipping ${arch} hosts: ${error.message}`);
      continue;
    }
    bundles[arch] = await send(context, home);
  }
  if (Object.keys(bundles).length > 0) return bundles;
  throw new CliError('This package suits none of the hosts', {
    hint: 'Use the package for their architecture',
  });
}

async function send(context: Context, home: string): Promise<string> {
  const file = `${home}.tar.zst`;
  await pack(home, file);
  await rm(home, { recursive: true });
  return sendFile(context, file);
}

/** @returns the id of the uploaded blob */
export async function sendFile({ api, screen }: Context, file: string): Promise<string> {
  const id = await digest(file, 'sha256', 'hex');
  const { size: bytes } = await stat(file);
  await screen.progress(`Sending ${formatSize(bytes)}`, () =>
    api.upload(`/kith/upgrade/bundles/${id}`, { source: () => createReadStream(file), bytes }),
  );
  return id;
}

async function pack(home: string, file: string): Promise<void> {
  const env = { ...process.env, ...PLAIN_TAR };
  const tar = streamOutput('tar', ['-cf', '-', '.'], { ...NO_DEADLINE, cwd: home, env });
  await pipeline(tar, createZstdCompress(), createWriteStream(file)).catch((cause: Error) => {
    throw new CliError(`Cannot pack Kith: ${cause.message}`, { cause });
  });
}
