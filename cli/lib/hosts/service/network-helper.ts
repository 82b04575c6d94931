import { createHash } from 'node:crypto';
import { existsSync, globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { NETWORK_SOCKET_UNIT, networkUnitText } from './network-unit.ts';
import { PROGRAM_DIR } from '../../../../src/lib/settings/installation.ts';
import { NETWORK_SOCKET_FILE, NETWORK_UNIT_FILE, SYSTEMD_MARK } from './paths.ts';
import { runProgram } from './program.ts';
import { putFile } from './put-file.ts';

const SOCKET = 'kith-network.socket';
const SERVICE = 'kith-network.service';
const SOURCES = '{,dist/}agent/network/{,lib/}network-helper/**/*.{js,ts,pl}';

/** A running helper restarts only if it has changed, because its addresses are gone for a moment. */
export async function installNetworkHelper(): Promise<void> {
  putFile(NETWORK_SOCKET_FILE, NETWORK_SOCKET_UNIT);
  const isChanged = putFile(NETWORK_UNIT_FILE, networkUnitText(helperDigest()));
  // `enable` also makes systemd read the units again.
  await runProgram('systemctl', ['enable', SOCKET]);
  if (!existsSync(SYSTEMD_MARK)) return;
  await runProgram('systemctl', ['start', SOCKET]);
  if (isChanged) await runProgram('systemctl', ['try-restart', SERVICE]);
}

export async function removeNetworkHelper(): Promise<void> {
  if (!existsSync(NETWORK_SOCKET_FILE)) return;
  if (existsSync(SYSTEMD_MARK)) await runProgram('systemctl', ['stop', SOCKET, SERVICE]);
  await runProgram('systemctl', ['disable', SOCKET]);
  for (const path of [NETWORK_SOCKET_FILE, NETWORK_UNIT_FILE]) rmSync(path, { force: true });
}

function helperDigest(): string {
  const hash = createHash('sha256');
  for (const file of globSync(SOURCES, { cwd: PROGRAM_DIR }).toSorted())
    hash.update(readFileSync(join(PROGRAM_DIR, file)));
  return hash.digest('hex').slice(0, 12);
}
