import { appendFileSync, cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { inNetwork } from '../../lib/agent-process.ts';
import { must, run, type Ran } from '../../lib/kith.ts';
import { commitAll, CREDENTIAL } from '../../lib/sample-app.ts';
import type { LabHost } from '../host.ts';
import { APP_SOURCE, WEB_APP } from '../writers.ts';
import type { Rounds } from './round.ts';

const CUTS = 3;
/** Roughly how long a push of the lab's app takes, until it only watches the new dynos. */
const PUSH_MS = 4_000;

export const PUSH_ROUNDS: Rounds = {
  'cut-push': {
    about: 'A host loses power during a push, and the push is retried (three times)',
    run: async (lab) => {
      // Another deploy would replace the pushed commit.
      await lab.writers.pauseDeploys();
      const repo = join(lab.dir, 'repo');
      rmSync(repo, { recursive: true, force: true });
      cpSync(APP_SOURCE, repo, { recursive: true });
      must(await run('git', ['init', '-q', '-b', 'main'], { cwd: repo }));
      const [host] = lab.pick(1) as [LabHost];
      const problems: string[] = [];
      for (let count = 1; count <= CUTS; count += 1) {
        appendFileSync(join(repo, 'web.js'), `// ${Date.now()}\n`);
        await commitAll(repo, `Change ${count}`);
        const pushed = push(repo, host);
        await lab.hold(lab.draw() * PUSH_MS);
        host.powerOff();
        await host.disk.loseCache();
        await pushed;
        await host.start();
        const { status, stderr } = await push(repo, host);
        if (status !== 0) problems.push(`The push after cut ${count} failed: ${stderr.slice(-300)}`);
        const head = must(await run('git', ['rev-parse', 'HEAD'], { cwd: repo })).stdout.trim();
        if ((await commitOf(host)) !== head)
          problems.push(`After cut ${count} and another push, ${host.name} does not run the pushed commit`);
      }
      return problems;
    },
  },
};

/** Force-pushes, because an earlier round may have left a different history. */
export async function push(repo: string, host: LabHost): Promise<Ran> {
  const [command, ...front] = inNetwork(host.network, 'git');
  const config = ['-c', 'credential.helper=', '-c', CREDENTIAL];
  return await run(
    command,
    [...front, ...config, 'push', '-f', `http://127.0.0.1:5001/${WEB_APP}.git`, 'HEAD:main'],
    {
      cwd: repo,
      env: {
        KITH_TOKEN: readFileSync(join(host.dir, 'token'), 'utf8').trim(),
        GIT_TERMINAL_PROMPT: '0',
      },
    },
  );
}

/** The commit from which the current release's slug was built. */
async function commitOf(host: LabHost): Promise<string | null> {
  const releases = await host.api<readonly { current: boolean; slug: { id: string } | null }[]>(
    'GET',
    `/apps/${WEB_APP}/releases`,
  );
  const id = releases.find(({ current }) => current)?.slug?.id;
  if (id === undefined) return null;
  return (await host.api<{ commit: string | null }>('GET', `/apps/${WEB_APP}/slugs/${id}`)).commit;
}
