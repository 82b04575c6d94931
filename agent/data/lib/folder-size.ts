import { run } from '../../../outside/run.ts';

/** The space that a folder takes on its disk. */
export async function folderBytes(path: string, withinMs: number): Promise<number> {
  return Number.parseInt(await run('du', ['-sk', path], { withinMs }), 10) * 1024;
}
