import { chmodSync, mkdirSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readEntry } from '../../cli/lib/deploys/catalogue/entries.ts';
import { exampleFor } from '../../cli/lib/deploys/catalogue/questions.ts';
import { AgentProcess } from '../lib/agent-process.ts';
import { appRequest } from '../lib/app-request.ts';
import { kith, must } from '../lib/kith.ts';
import { finding, type Findings } from './finding.ts';

/** Each has a web page, and needs neither a device nor its host's network. */
export const MOST_USED = [
  'vaultwarden',
  'uptime-kuma',
  'memos',
  'gitea',
  'jellyfin',
  'wordpress',
  'nextcloud',
  'paperless-ngx',
  'immich',
];

const INSTALL_MS = 20 * 60_000;
const ANSWER_MS = 5 * 60_000;
const LOG_LINES = '40';

/** Installs one entry after another on a temporary agent, and asks for its front page. It needs root and Docker. */
export async function* checkPrograms(names: readonly string[], mirror: string | null): Findings {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'kith-upkeep-'));
  // Programs read the folder of media under their own user.
  chmodSync(dir.path, 0o755);
  const folder = join(dir.path, 'media');
  mkdirSync(folder);
  const agent = await AgentProcess.start({
    dir: join(dir.path, 'agent'),
    name: 'upkeep',
  });
  try {
    agent.followRestarts();
    // As the installer does on a new host.
    if (agent.ready.runtime !== 'docker')
      must(await kith(agent.dir, ['stack:build'], { withinMs: INSTALL_MS }));
    if (mirror !== null) {
      must(await kith(agent.dir, ['networks:allow', new URL(`http://${mirror}`).hostname]));
      must(await kith(agent.dir, ['registries:add', mirror, '--plain-http', '--shared']));
    }
    for (const name of names) {
      yield finding(name, () => mustStart(agent, name, folder, mirror));
      await kith(agent.dir, ['compose:down', '-p', name, '--volumes', '--confirm', name]);
    }
  } finally {
    await agent.stop();
  }
}

async function mustStart(
  agent: AgentProcess,
  name: string,
  folder: string,
  mirror: string | null,
): Promise<void> {
  const answers = readEntry(name).asks.map(
    (ask) => `--set=${ask.name}=${ask.kind === 'folder' && ask.default === null ? folder : exampleFor(ask)}`,
  );
  const from = mirror === null ? [] : ['--mirror', mirror];
  const install = ['catalogue:install', name, '--allow', 'all', ...from, ...answers];
  try {
    must(await kith(agent.dir, install, { withinMs: INSTALL_MS }));
    // The router's own redirect would pass for the program's answer.
    must(await kith(agent.dir, ['routing:https', 'off', '-a', name]));
    await mustAnswer(agent, name);
  } catch (cause) {
    process.stderr.write((await kith(agent.dir, ['logs', '-a', name, '-n', LOG_LINES])).stdout);
    throw cause;
  }
}

async function mustAnswer({ ready }: AgentProcess, name: string): Promise<void> {
  const deadline = performance.now() + ANSWER_MS;
  for (;;) {
    const { status } = await appRequest(ready.http, name);
    // Many programs redirect to their setup or login.
    if ([200, 302, 303, 307, 401].includes(status)) return;
    if (performance.now() > deadline) throw new Error(`its front page answers with status ${status}`);
    await sleep(1_000);
  }
}
