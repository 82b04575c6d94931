import { existsSync, rmSync } from 'node:fs';
import { BRIDGES_MARK } from '../../../../outside/pass-bridges.ts';
import { readScript } from '../../../../outside/read-script.ts';
import { BRIDGES_SCRIPT_FILE, BRIDGES_UNIT_FILE, DATA_DIR } from './paths.ts';
import { runProgram } from './program.ts';
import { putFile } from './put-file.ts';
import { UNIT_HEADER } from './unit.ts';

const SCRIPT = readScript(import.meta.dirname, 'shell/bridges.sh');
/** Docker restores the dynos' network before the agent starts, and even if the agent is disabled. */
const UNIT = `${UNIT_HEADER}
[Unit]
Description=Kith firewall rule for bridged virtual machines
ConditionPathExists=${DATA_DIR}/${BRIDGES_MARK}
After=network-online.target nftables.service netfilter-persistent.service ufw.service firewalld.service
Before=docker.service

[Service]
Type=oneshot
ExecStart=${BRIDGES_SCRIPT_FILE}
TimeoutStartSec=30

[Install]
WantedBy=docker.service
`;

export async function installBridgesUnit(): Promise<void> {
  putFile(BRIDGES_SCRIPT_FILE, SCRIPT, 0o755);
  putFile(BRIDGES_UNIT_FILE, UNIT);
  await runProgram('systemctl', ['enable', 'kith-bridges']);
}

export async function removeBridgesUnit(): Promise<void> {
  if (existsSync(BRIDGES_UNIT_FILE)) await runProgram('systemctl', ['disable', 'kith-bridges']);
  for (const path of [BRIDGES_UNIT_FILE, BRIDGES_SCRIPT_FILE]) rmSync(path, { force: true });
}
