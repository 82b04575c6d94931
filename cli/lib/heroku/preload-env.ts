import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readScript } from '../../../outside/read-script.ts';
import { replaceFileSync } from '../../../outside/replace.ts';
import { loginsPath } from '../api/logins.ts';
import type { World } from '../line/world.ts';

const PRELOAD = readScript(import.meta.dirname, 'preload.cjs');

/** The environment that loads preload.cjs into the Heroku CLI. It names a copy, which outlasts an upgrade of Kith. */
export function preloadEnv(env: World['env']): Readonly<Record<string, string>> {
  const file = join(dirname(loginsPath(env)), 'heroku-preload.cjs');
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  replaceFileSync(file, PRELOAD, { mode: 0o644, draft: `${file}.${process.pid}.new` });
  return { NODE_OPTIONS: `${env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(file)}`.trim() };
}
