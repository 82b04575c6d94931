import { textOf, tierOf } from './tiers.ts';

/** How a file is run. `vitest.config.ts` has the options of each project. */
export type Project =
  | 'agents'
  | 'agents-shared'
  | 'browser'
  | 'docker'
  | 'docker-apart'
  | 'docker-current'
  | 'docker-shared'
  | 'mocking'
  | 'parts'
  | 'sim'
  | 'together';

/** Signs that a file changes something that the next file in its process would notice. */
const CHANGES_GLOBALS =
  /process\.env\[[^\]]*\] \?*= |stubEnv|stubGlobal|useFakeTimers|trustedIdentity|process\.(chdir|umask)|spyOn\((process|Date|Math|performance|globalThis|\w+\.prototype)\b/;

/** These start a separate Docker Engine, and run no dyno in the host's. */
const STARTS_ENGINE =
  /^test\/docker\/(damaged-|disk-|engine-death|firewall-check|network-modes|restore|stack-build)/;

export function projectOf(file: string): Project {
  const text = textOf(file);
  const isSharing = text.includes('/shared-cluster.ts');
  if (file.startsWith('test/browser/') || file === 'test/cluster/dashboard.test.ts') return 'browser';
  if (/(@module-tag |tags: \[')docker-current/.test(text)) return 'docker-current';
  if (STARTS_ENGINE.test(file)) return 'docker-apart';
  if (file.startsWith('test/docker/') || text.includes("{ tags: ['docker'] }"))
    return isSharing ? 'docker-shared' : 'docker';
  if (/^test\/(cluster|heroku-cli|package|security)\//.test(file))
    return isSharing ? 'agents-shared' : 'agents';
  if (text.includes('vi.mock(')) return 'mocking';
  if (file.startsWith('test/sim/')) return 'sim';
  return tierOf(file) === 'quick' && !CHANGES_GLOBALS.test(text) ? 'together' : 'parts';
}

export function usesBuild(file: string): boolean {
  return file.startsWith('test/network/router/') || /^(agents|browser|docker)/.test(projectOf(file));
}
