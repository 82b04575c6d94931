import { existsSync, rmSync } from 'node:fs';
import { BULK_UNIT, GIVE_WAY } from '../../../../src/lib/limits/give-way.ts';
import { SERVICE_USER, SYSTEMD_MARK } from './paths.ts';
import { runProgram } from './program.ts';
import { putFile } from './put-file.ts';
import { UNIT_HEADER } from './unit.ts';

const BULK_FILE = `/etc/systemd/system/${BULK_UNIT}`;
/** Files with later names override it, such as those of `systemctl edit` and `set-property`. */
const SLICE_FILE = '/etc/systemd/system/system.slice.d/10-kith.conf';

export const SLICE_TEXT = `${UNIT_HEADER} A service's MemoryLow counts only as far as its slice has it too.
[Slice]
MemoryLow=${GIVE_WAY.kith.keptMiB + GIVE_WAY.networkHelper.keptMiB}M
`;

/**
 * Containers are siblings of kith.service, so anything inside it would compete with them at Kith's weight.
 * The move between the units needs CAP_DAC_OVERRIDE, which the agent has on a host with Docker.
 */
export const BULK_TEXT = `${UNIT_HEADER} The agent moves its backup programs here, so that they give way to containers.
[Unit]
Description=Kith background work
PartOf=kith.service
Before=kith.service

[Service]
User=${SERVICE_USER}
# systemd removes a cgroup that has no process.
ExecStart=/bin/sleep infinity
Restart=always
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
Delegate=yes
CPUWeight=${GIVE_WAY.bulk.cpuWeight}
IOWeight=${GIVE_WAY.bulk.ioWeight}
TasksMax=infinity
OOMPolicy=continue

[Install]
WantedBy=kith.service
`;

export async function installRankUnits(hasDocker: boolean): Promise<void> {
  putFile(SLICE_FILE, SLICE_TEXT);
  if (!hasDocker) return;
  putFile(BULK_FILE, BULK_TEXT);
  await switchBulkUnit('enable');
}

export async function removeRankUnits(): Promise<void> {
  if (existsSync(BULK_FILE)) await switchBulkUnit('disable');
  for (const path of [BULK_FILE, SLICE_FILE]) rmSync(path, { force: true });
}

async function switchBulkUnit(verb: 'enable' | 'disable'): Promise<void> {
  await runProgram('systemctl', [verb, ...(existsSync(SYSTEMD_MARK) ? ['--now'] : []), BULK_UNIT]);
}
