import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { scriptsFolder } from '../../../../outside/server-scripts.ts';
import type { Engine } from '../../../../src/ledger/volumes/roles-types.ts';
import { tarOutput } from '../../../lib/archives/folder-tar.ts';

const PACK_MS = 60_000;

export async function packScripts(engine: Engine): Promise<Readable> {
  const tar = await buffer(tarOutput(scriptsFolder(engine), ['.'], { withinMs: PACK_MS }));
  return Readable.from([tar], { objectMode: false });
}
