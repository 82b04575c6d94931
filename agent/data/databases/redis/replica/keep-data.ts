import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import { readScript } from '../../../../../outside/read-script.ts';
import type { Stamp } from '../../../../../src/data/databases/redis/stamps.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';

const KEEP_MS = 3_600_000;

const KEEP = readScript(import.meta.dirname, 'keep-data.sh');

/** Copies the files of a server that is not writing to them. `agent/data/databases/kept-data.ts` moves them out of the volume. */
export async function keepData(dyno: ReplicaDyno, { timeline, number }: Stamp): Promise<void> {
  const { stdio } = await dyno.exec({ command: KEEP, env: { STAMP: `${timeline}:${number}` }, tty: null });
  const said = await text(addAbortSignal(AbortSignal.timeout(KEEP_MS), stdio));
  if (!/^kept$/m.test(said)) throw new Error(said.trim());
}
