/* Keeps a test run from leaving traces outside the checkout. */
import { globSync, statSync } from 'node:fs';
import { mkdir, rmdir } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../lib/agent-process.ts';
import { run } from '../lib/kith.ts';

const CGROUPS = '/sys/fs/cgroup/{,*/}kith-*/';

/** Programs such as Chromium, npm and vitest write to the home folder. Only npm's settings still come from the real one. */
export async function useEmptyHome(scratch: string): Promise<void> {
  const home = join(scratch, 'home');
  await mkdir(home);
  process.env['npm_config_userconfig'] ??= join(homedir(), '.npmrc');
  process.env['npm_config_cache'] = join(ROOT, '.cache', 'npm');
  process.env['HOME'] = home;
  for (const kind of ['CACHE', 'CONFIG', 'DATA', 'STATE']) delete process.env[`XDG_${kind}_HOME`];
}

/** An agent that runs as root and is killed leaves its cgroups. Disposal removes those that have appeared since this call. */
export function watchCgroups(): AsyncDisposable {
  const before = new Set(globSync(CGROUPS));
  return {
    async [Symbol.asyncDispose](): Promise<void> {
      for (const parent of globSync(CGROUPS).filter((each) => !before.has(each)))
        // The kernel refuses to remove a cgroup that is in use.
        for (const path of [...globSync(`${parent}/*/`), parent]) await rmdir(path).catch(() => undefined);
    },
  };
}

/** After `sudo`, gives the tools' caches back to the owner of the checkout, who could not update them otherwise. */
export async function returnCaches(): Promise<void> {
  const { uid, gid } = statSync(ROOT);
  const caches = globSync(['.cache', 'node_modules/.{cache,vite*}'], { cwd: ROOT });
  if (process.getuid?.() === 0 && uid !== 0) await run('chown', ['-hR', `${uid}:${gid}`, ...caches]);
}
