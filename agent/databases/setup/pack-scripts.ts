import { execFile } from 'node:child_process';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { scriptsFolder } from '../../../outside/server-scripts.ts';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { TAR_ENV } from '../../lib/archives/folder-tar.ts';

const PACK_MS = 60_000;

export async function packScripts(engine: Engine): Promise<Readable> {
  const options = { cwd: scriptsFolder(engine), env: TAR_ENV, encoding: 'buffer', timeout: PACK_MS } as const;
  const { stdout } = await promisify(execFile)('tar', ['--create', '--file=-', '.'], options);
  return Readable.from([stdout], { objectMode: false });
}
