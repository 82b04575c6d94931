import { readScript } from '../../outside/read-script.ts';
import { DEFAULT_STACK } from '../../src/stacks.ts';
import { must, run } from './kith.ts';

const PACK = readScript(import.meta.dirname, 'small-stack.sh');

/** Makes an image with a tenth of the stack's size, for tests that copy a whole stack. */
export function makeSmallStack(name: string): Promise<void> {
  return packInto('docker import -', name);
}

/** Writes the same files for `kith stack:import`. */
export function writeSmallStack(file: string, image?: string): Promise<void> {
  return packInto('zstd -1 -o', file, image);
}

async function packInto(command: string, target: string, image: string = DEFAULT_STACK.image): Promise<void> {
  const script = `docker run --rm --log-driver=none --network=none "$0" bash -c "$1" | ${command} "$2"`;
  must(await run('bash', ['-o', 'pipefail', '-c', script, image, PACK, target]));
}
