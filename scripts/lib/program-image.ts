import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readScript } from '../../outside/read-script.ts';
import { must, run } from './kith.ts';

const PACK = readScript(import.meta.dirname, 'program-image.sh');

/** Writes the build context of an image with BusyBox, some of this host's programs, and the user `app`. */
export async function writeProgramImage(folder: string, programs: readonly string[]): Promise<void> {
  mkdirSync(folder, { recursive: true });
  must(await run('sh', ['-ec', PACK, 'sh', ...programs], { cwd: folder }));
  writeFileSync(join(folder, 'Dockerfile'), 'FROM scratch\nADD root.tar /\n');
}
