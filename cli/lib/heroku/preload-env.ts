import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readScript } from '../../../outside/read-script.ts';
import { replaceFileSync } from '../../../outside/replace.ts';
import { loginsPath } from '../api/logins.ts';
import type { World } from '../line/world.ts';
import { SENDS_TOKEN } from './plan-heroku.ts';

const PRELOAD = readScript(import.meta.dirname, 'preload.cjs');

/** The environment that loads preload.cjs into the Heroku CLI. It names a copy, which outlasts an upgrade of Kith. */
export function preloadEnv(env: World['env']): Readonly<Record<string, string>> {
  const file = join(dirname(loginsPath(env)), 'heroku-preload.cjs');
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const refusals = join(dirname(file), 'heroku-refusals.json');
  replaceFileSync(refusals, JSON.stringify(SENDS_TOKEN), {
    mode: 0o644,
    draft: `${refusals}.${process.pid}.new`,
  });
  replaceFileSync(file, PRELOAD, { mode: 0o644, draft: `${file}.${process.pid}.new` });
  const option = `--require ${JSON.stringify(file)}`;
  return { NODE_OPTIONS: `${(env['NODE_OPTIONS'] ?? '').replace(option, '').trim()} ${option}`.trim() };
}
