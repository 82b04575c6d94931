/* The agent makes the bundle from the signed file itself: a bundle that a client packed has no link to the signature. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdtempDisposable, readdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createZstdCompress } from 'node:zlib';
import { run, type RunError } from '../../outside/run.ts';
import { mustBeSigned, type SignedPackage } from '../../src/api/hosts/package-signature.ts';
import { PlatformError } from '../../src/errors.ts';
import type { BlobId } from '../../src/ids.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';

type Bundle = { readonly version: string; readonly arch: string; readonly blob: BlobId };
type SignedBundle = Bundle & { readonly from: SignedPackage };

/** Enough for 200 MB on an SD card. */
const STEP_MS = 10 * 60_000;

/** Verifies uploaded Debian packages, and unpacks them into bundles only if all signatures are good. */
export async function bundleSignedPackages(
  blobs: Blobs,
  packages: readonly SignedPackage[],
  key: string,
): Promise<readonly SignedBundle[]> {
  const fileOf = ({ sha256 }: SignedPackage): string => blobs.path(sha256 as BlobId);
  for (const each of packages)
    await mustBeSigned(key, each, async (algorithm) => {
      const hash = createHash(algorithm);
      for await (const chunk of createReadStream(fileOf(each))) hash.update(chunk as Buffer);
      return hash.digest();
    });
  const bundles: SignedBundle[] = [];
  for (const each of packages) bundles.push({ ...(await bundle(blobs, fileOf(each))), from: each });
  return bundles;
}

async function bundle(blobs: Blobs, file: string): Promise<Bundle> {
  const found = await step('dpkg-deb', ['--show', '--showformat=${Package} ${Architecture}', file]);
  if (found !== 'kith amd64' && found !== 'kith arm64')
    throw new PlatformError('invalid_params', `Expected a package of Kith, got "${found}"`);
  await using dir = await mkdtempDisposable(join(tmpdir(), 'kith-signed-'));
  const home = join(dir.path, 'root', 'opt', 'kith');
  const tar = join(dir.path, 'bundle.tar');
  await step('dpkg-deb', ['--extract', file, join(dir.path, 'root')]);
  const { version } = JSON.parse(await readFile(join(home, 'dist', 'package.json'), 'utf8')) as {
    readonly version: string;
  };
  // The temporary folder may be in memory, so it holds each file only once.
  await step('tar', ['--remove-files', '-cf', tar, '-C', home, '--', ...(await readdir(home))]);
  const { id } = await blobs.write(createReadStream(tar).compose(createZstdCompress()));
  return { version, arch: found === 'kith amd64' ? 'x64' : 'arm64', blob: id };
}

function step(program: string, args: readonly string[]): Promise<string> {
  return run(program, args, { withinMs: STEP_MS }).catch((cause: RunError) => {
    throw new PlatformError('conflict', `This host cannot unpack the package: ${cause.message}`, { cause });
  });
}
