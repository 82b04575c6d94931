import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { AgentProcess } from './lib/agent-process.ts';
import { kith, must } from './lib/kith.ts';
import { appNames, needsDocker, tryApp } from './lib/try-app.ts';
import { FORM_DOMAIN } from './lib/try-form.ts';

/**
 * `npm run apps` pushes every app in `test/apps` to a temporary agent and checks that it responds. `npm run apps --
 * NAME...` selects apps. `--runtime docker` or `--runtime process` selects the runtime for dynos and builds.
 */
const { values, positionals } = parseArgs({
  options: { runtime: { type: 'string', default: 'auto' } },
  allowPositionals: true,
});
const all = appNames();
const unknown = positionals.filter((name) => !all.includes(name));
if (unknown.length > 0) {
  process.stderr.write(`Unknown app "${unknown.join('", "')}". Available apps: ${all.join(', ')}\n`);
  process.exit(2);
}
const names = positionals.length > 0 ? positionals : all;
const width = Math.max(...names.map(({ length }) => length)) + 2;

const dir = mkdtempSync(join(tmpdir(), 'kith-apps-'));
const agent = await AgentProcess.start({
  dir: join(dir, 'agent'),
  name: 'apps',
  args: ['--runtime', values.runtime],
});
let isStopped = false;
async function stop(): Promise<void> {
  if (isStopped) return;
  isStopped = true;
  await agent.stop();
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
}
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => void stop().then(() => process.exit(1)));

process.stdout.write(`Runtime ${agent.ready.runtime}: ${agent.ready.isolation}\n`);
let failed = 0;
let skipped = 0;
try {
  must(await kith(agent.dir, ['certs:cluster:add', FORM_DOMAIN]));
  for (const name of names) {
    if (needsDocker(name) && agent.ready.runtime !== 'docker') {
      skipped += 1;
      process.stdout.write(`${name.padEnd(width)}skipped: requires Docker\n`);
      continue;
    }
    // One failing app must not stop the run.
    const { isBuilt, buildMs, fault, lines } = await tryApp(agent, name, join(dir, 'source')).catch(
      (error: unknown) => ({ isBuilt: false, buildMs: 0, fault: String(error), lines: [] }),
    );
    const built = `${isBuilt ? 'built' : 'not built'} in ${(buildMs / 1_000).toFixed(0)} s`;
    process.stdout.write(
      `${name.padEnd(width)}${built.padEnd(20)}${fault === null ? 'answers' : 'FAILED'}\n`,
    );
    if (fault === null) continue;
    failed += 1;
    process.stdout.write([fault, ...lines.slice(-60)].map((line) => `    ${line}\n`).join(''));
  }
} finally {
  await stop();
}
process.stdout.write(`${names.length - failed - skipped} passed, ${failed} failed, ${skipped} skipped\n`);
process.exitCode = failed === 0 ? 0 : 1;
