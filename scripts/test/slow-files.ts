/*
 * Which test files a plain `npm test` leaves out, so that it ends in about ten minutes on two cores. A file belongs here
 * if it takes more than about 20 s in a full run.
 */
import { globSync } from 'node:fs';
import { ROOT } from '../lib/agent-process.ts';

export const SLOW: readonly string[] = [
  '{browser,cluster,docker,heroku-cli,package}/*',
  'addons/postgres-restore',
  'buildpacks/{deno,go,java/builds,nodejs,others,ruby,versions}',
  'builds/{builder,layout/folders,other-languages}',
  'git/{broken-chain,git-server,large-history}',
  'mesh/{channels,gossip}',
  'mirror-engine/{crashes,mirror-engine,verification}',
  'mirrors/{feeds,lineage}',
  'network-helper/shortcuts',
  'router/{load-spread,peer-to-peer,port-faults,workers}',
  'runtimes/{keeper,process-runtime}',
  'services/{postgresql-damage,postgresql-replica,postgresql-upgrade,redis-replica}',
  'sim/{cycling,failover-disks,large/large,mirrors,seeds-even,seeds-odd,volumes}',
];

/** These run anyway, to try the main paths on real agents. */
export const MAIN_PATHS: readonly string[] = ['cluster/{auth,concurrent,inside,ledger,routing,snapshot}'];

export function testFiles(patterns: readonly string[]): readonly string[] {
  return globSync(
    patterns.map((pattern) => `test/${pattern}.test.ts`),
    { cwd: ROOT },
  );
}

export function slowFiles(): readonly string[] {
  const kept = testFiles(MAIN_PATHS);
  return testFiles(SLOW).filter((file) => !kept.includes(file));
}

/** All other files. vitest gets these by name, because projects ignore its flag `--exclude`. */
export function quickFiles(): readonly string[] {
  const slow = slowFiles();
  return testFiles(['**/*']).filter((file) => !slow.includes(file));
}
