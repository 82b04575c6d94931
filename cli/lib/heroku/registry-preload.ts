import { readScript } from '../../../outside/read-script.ts';
import type { World } from '../line/world.ts';

const PRELOAD = readScript(import.meta.dirname, 'registry-preload.mjs');

/** The environment that directs the Heroku CLI's `container:*` commands to `registry`. */
export function registryEnv(registry: string, env: World['env']): Readonly<Record<string, string>> {
  const preload = `--import=data:text/javascript,${encodeURIComponent(PRELOAD)}`;
  return { KITH_REGISTRY: registry, NODE_OPTIONS: `${env['NODE_OPTIONS'] ?? ''} ${preload}`.trim() };
}
