import type { DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { scriptsFolder } from '../../../../outside/server-scripts.ts';
import { tarOutput } from '../../../lib/archives/folder-tar.ts';

const PACK_MS = 60_000;

export async function packScripts(engine: DatabaseEngine): Promise<Readable> {
  const tar = await buffer(tarOutput(scriptsFolder(engine), ['.'], { withinMs: PACK_MS }));
  return Readable.from([tar], { objectMode: false });
}
