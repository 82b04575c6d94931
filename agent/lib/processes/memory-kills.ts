/* In cgroup v2, `oom_kill` counts every kill for memory, and `oom` only the times that a cgroup's own limit was the cause. */
import { dirname } from 'node:path';
import { textOrEmpty } from '../files/text-or-empty.ts';

/** The parents of containers, with Docker's drivers systemd and cgroupfs. */
const CONTAINER_EVENTS = ['system.slice', 'docker'].map((name) => `/sys/fs/cgroup/${name}/memory.events`);
/** A large allocation fails a little below the limit. */
const NEAR_LIMIT = 0.95;

/** Returns a function that says whether the count has risen since this call. */
export function watchCount(name: 'oom' | 'oom_kill', files: readonly string[]): () => boolean {
  const line = new RegExp(`^${name} (\\d+)`, 'm');
  const count = (): number =>
    files.reduce((sum, file) => sum + Number(line.exec(textOrEmpty(file))?.[1] ?? 0), 0);
  const before = count();
  return () => count() > before;
}

/**
 * Returns a function that says whether the host's shortage caused all kills in containers since this call. Docker does
 * not tell, and a container's cgroup ends with it, but the parent keeps the counts.
 */
export function watchHostKills(files: readonly string[] = CONTAINER_EVENTS): () => boolean {
  const [wasKilled, wasAtLimit] = [watchCount('oom_kill', files), watchCount('oom', files)];
  return () => wasKilled() && !wasAtLimit();
}

/** @param oomFile a cgroup's `memory.events` (v2) or `memory.oom_control` (v1) */
export function stayedBelowLimit(oomFile: string): boolean {
  if (oomFile.endsWith('.events')) return /^oom 0$/m.test(textOrEmpty(oomFile));
  const bytes = (name: string): number => Number(textOrEmpty(`${dirname(oomFile)}/memory.${name}_in_bytes`));
  return Math.max(bytes('max_usage'), bytes('memsw.max_usage')) < NEAR_LIMIT * bytes('limit');
}
