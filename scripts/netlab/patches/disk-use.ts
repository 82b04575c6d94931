/* What a host holds of stacks. This asks Docker and the file system, not Kith. */
import assert from 'node:assert/strict';
import { run } from '../../lib/kith.ts';
import type { Box } from '../sites/box.ts';
import { MB } from '../sites/steps.ts';

export type DiskUse = {
  /** The blobs of the stacks that any image in Docker is based on. */
  readonly inDocker: ReadonlySet<string>;
  /** The stacks in the blob store. */
  readonly blobs: ReadonlySet<string>;
  /** Other files of a stack's size in the data directory. */
  readonly files: readonly string[];
  readonly dockerBytes: number;
  readonly dataBytes: number;
};

/** @param stackBytes the size of a packed stack. No other file in the lab has half of that. */
export async function diskUseOf(box: Box, stackBytes: number): Promise<DiskUse> {
  const engine = box.engine ?? assert.fail(`${box.name} has no Docker`);
  const ids = (await engine.docker('images', '--all', '--quiet')).match(/\w+/g) ?? [];
  const labels = await engine.docker('image', 'inspect', '-f', '{{json .Config.Labels}}', ...ids);
  const large = (await run('find', [box.dir, '-type', 'f', '-size', `+${Math.floor(stackBytes / 2)}c`]))
    .stdout;
  const paths = large.split('\n').filter((path) => path !== '');
  const blobs = paths.flatMap((path) => /\/blobs\/(\w{64})$/.exec(path)?.[1] ?? []);
  return {
    inDocker: new Set(labels.match(/(?<="kith\.stack":")\w+/g)),
    blobs: new Set(blobs),
    files: paths.filter((path) => !blobs.some((blob) => path.endsWith(`/blobs/${blob}`))),
    dockerBytes: await bytesIn(engine.dir),
    dataBytes: await bytesIn(box.dir),
  };
}

export function describeUse({ inDocker, blobs, dockerBytes, dataBytes }: DiskUse): string {
  const part = (bytes: number, stacks: number): string => `${Math.round(bytes / MB)} (${stacks})`.padStart(9);
  return `${part(dockerBytes, inDocker.size)} +${part(dataBytes, blobs.size)}`;
}

/** Files may vanish meanwhile, which `du` reports as a failure. */
async function bytesIn(dir: string): Promise<number> {
  return Number.parseInt((await run('du', ['-sxB1', `${dir}/`])).stdout);
}
