import { existsSync } from 'node:fs';
import { isOlderBuild } from '../../../src/ledger/upgrades/older-build.ts';
import {
  COPY_MARK,
  COPY_SOURCES,
  PACKAGE_MARK,
  PROGRAM_DIR,
  UNITS_MARK,
  type OldInstallation,
} from '../../../src/lib/settings/installation.ts';
import { BUILD } from '../../lib/own-build.ts';
import { INSTALLED_VERSION } from './launch.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';

const NPM_HOMES = ['/usr/local/lib/node_modules/kith/cli/kith', '/usr/lib/node_modules/kith/cli/kith'];

/** Null if the installation is as new as this agent. The installer restarts the agent, so one look per start is enough. */
export function findOldInstallation(): OldInstallation | null {
  // systemd sets this for kith.service.
  const isService = process.env['RUNTIME_DIRECTORY'] === '/run/kith' && existsSync(PROGRAM_DIR);
  if (!isOlderBuild(INSTALLED_VERSION, BUILD))
    return isService && textOrEmpty(UNITS_MARK) !== INSTALLED_VERSION ? 'units' : null;
  // The parent is the supervisor, which runs from the installation.
  if (!isService)
    return textOrEmpty(`/proc/${process.ppid}/cmdline`).includes('/supervisor.ts\0')
      ? 'bare-checkout'
      : 'bare-npm';
  if (existsSync(PACKAGE_MARK)) return 'deb';
  const source = textOrEmpty(`${PROGRAM_DIR}/${COPY_MARK}`);
  return COPY_SOURCES.find((each) => each === source) ?? (NPM_HOMES.some(existsSync) ? 'npm' : 'copy');
}
