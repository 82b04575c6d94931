import { DATABASE_ENGINES, ENGINES, type DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import { constants } from 'node:fs';
import { glob, open } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { run } from '../../../../outside/run.ts';
import { versionOfProgram, versionHeader } from '../../../../src/data/databases/data-versions.ts';
import type { PeerId, VolumeId } from '../../../../src/ids.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import { askPeer } from '../../../lib/peer-service/ask.ts';
import { serve } from '../../../lib/peer-service/serve.ts';
import type { PeerService } from '../../../lib/peer-service/service.ts';

type Question = { readonly engine: DatabaseEngine; readonly volume: VolumeId; readonly copy: string };
/** The versions that a host's programs write outside Docker, and that of its copy of the data. */
type Versions = { readonly installed: readonly number[]; readonly data: number | null };
export type VersionSurvey = (peer: PeerId, question: Question) => Promise<Versions>;

const ASK_MS = 10_000;
const UNKNOWN: Versions = { installed: [], data: null };
const HEADER_BYTES = 9;

const versionsService: PeerService<Question, Versions> = {
  name: 'server-versions',
  request: z.object({
    engine: z.enum(DATABASE_ENGINES),
    volume: z.guid().transform((id) => id as VolumeId),
    copy: z.string().regex(/^[0-9a-f]{16}$/),
  }),
  reply: z.object({ installed: z.array(z.number()), data: z.number().nullable() }),
};

/** Lets peers ask each other for the versions of `src/data/databases/data-versions.ts`. */
export function openVersionSurvey(
  mesh: Mesh,
  folderOf: (volume: VolumeId, copy: string) => string,
): VersionSurvey {
  const look = ({ engine, volume, copy }: Question): Promise<Versions> =>
    readVersions(engine, folderOf(volume, copy));
  serve(mesh, versionsService, look);
  return (peer, question) =>
    (peer === mesh.self
      ? look(question)
      : askPeer(mesh, peer, versionsService, question, { withinMs: ASK_MS })
    ).catch(() => UNKNOWN);
}

export async function readVersions(engine: DatabaseEngine, volume: string): Promise<Versions> {
  const [{ programs }, { header, ofHeader }] = [ENGINES[engine], versionHeader(engine)];
  // A link may be left from a package that is gone.
  const answers = await Array.fromAsync(glob(programs), (program) =>
    run(program, ['--version'], { withinMs: ASK_MS }).catch(() => []),
  );
  const found = answers.flat().map((answer) => versionOfProgram(engine, answer));
  const [file] = await Array.fromAsync(glob(header, { cwd: volume }));
  return {
    installed: found.every((version) => version !== null) ? [...new Set(found)] : [],
    data: file === undefined ? null : ofHeader(await headOf(join(volume, file))),
  };
}

async function headOf(path: string): Promise<string> {
  await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  const { buffer } = await file.read(Buffer.alloc(HEADER_BYTES));
  return buffer.toString('latin1');
}
