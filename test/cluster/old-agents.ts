import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { forShortRuns } from './short-runs.ts';

/** Unpacks an old agent, which runs with the current dependencies. */
export async function unpackAgent(version: number, to: string): Promise<string> {
  mkdirSync(to);
  must(await run('tar', ['--extract', '--zstd', '--file', fixture(`agent-${version}`), '-C', to]));
  symlinkSync(join(ROOT, 'node_modules'), join(to, 'node_modules'));
  const launcher = join(to, 'cli', 'kith');
  writeFileSync(launcher, forShortRuns(launcher));
  return to;
}

export function fixture(name: string): string {
  return join(ROOT, 'test', 'fixtures', `${name}.tar.zst`);
}
