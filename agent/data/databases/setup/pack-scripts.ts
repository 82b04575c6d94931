import type { DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { scriptsFolder } from '../../../../outside/server-scripts.ts';
import { tarOutput } from '../../../lib/archives/folder-tar.ts';

const PACK_MS = 60_000;
const AS_APTFILE = ['--hard-dereference', '--transform=s,^packages$,Aptfile,', 'packages'];

/** @param fetches whether the build must fetch the server's packages */
export async function packScripts(engine: DatabaseEngine, fetches: boolean = false): Promise<Readable> {
  const tar = await buffer(
    tarOutput(scriptsFolder(engine), ['.', ...(fetches ? AS_APTFILE : [])], { withinMs: PACK_MS }),
  );
  return Readable.from([tar], { objectMode: false });
}
