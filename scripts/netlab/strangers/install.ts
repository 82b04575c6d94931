import { existsSync } from 'node:fs';
import { readScript } from '../../../outside/read-script.ts';
import { inNetwork } from '../../lib/agent-process.ts';
import { builtLauncher } from '../../lib/built-kith.ts';
import { must, run } from '../../lib/kith.ts';
import type { Box } from '../sites/box.ts';
import { until } from '../until.ts';

const IN_LAYERS = readScript(import.meta.dirname, 'install.sh');
const INSTALL_MS = 600_000;

/** Runs the real installer, so that the host gets the settings that a user's host would. The lab plays systemd. */
export async function install(box: Box, ...flags: readonly string[]): Promise<void> {
  await box.engine?.boot();
  const [command, ...front] = inNetwork(box.network, 'unshare');
  const installer = [builtLauncher(), 'service:install', '--name', box.name, ...flags];
  let hasEnded = false;
  const installed = run(command, [...front, '--mount', 'sh', '-ec', IN_LAYERS, box.dir, ...installer], {
    env: { PATH: process.env['PATH'] ?? '', HOME: '/run' },
    isBare: true,
    withinMs: INSTALL_MS,
  }).finally(() => (hasEnded = true));
  const booted = until('the installer', () => hasEnded || existsSync(`${box.dir}.wanted`)).then(() =>
    hasEnded ? undefined : box.boot(),
  );
  await Promise.all([installed.then(must), booted]);
}
