import { RunError, type RunOptions, streamOutput } from '../../../outside/run.ts';
import { asBulk } from '../processes/as-bulk.ts';

/** Adds up the disk space of some paths with `du`, at the lowest priority. A missing path counts as empty. */
export async function countBytes(args: readonly string[], limits: RunOptions): Promise<number> {
  const options = { ...asBulk(), ...limits, env: { PATH: process.env['PATH'], LC_ALL: 'C' } };
  let output = '';
  try {
    for await (const chunk of streamOutput('du', ['-skc', ...args], options)) output += chunk.toString();
  } catch (error) {
    // A file that vanishes meanwhile makes du fail, but its sum is right.
    if (!(error instanceof RunError) || error.status !== 1 || error.stderr.includes('Permission denied'))
      throw error;
  }
  const kib = /(\d+)\ttotal\n$/.exec(output)?.[1];
  if (kib === undefined) throw new Error('du printed no total');
  return Number(kib) * 1024;
}
