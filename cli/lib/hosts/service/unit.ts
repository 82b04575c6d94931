import { readScript } from '../../../../outside/read-script.ts';
import { DATA_DIR, FAILED_MARK, LAUNCHER, SERVICE_USER, SUPERVISOR_FILE } from './paths.ts';
import { GIVE_WAY } from '../../../../src/lib/limits/give-way.ts';

export const UNIT_HEADER = '# Written by `kith service:install`.';

/**
 * The service's main process. It restarts the agent while the service stays up, so router and dynos keep their cgroups
 * and their /tmp. systemd cannot start a new main process in a cgroup whose children have limits.
 */
export const SUPERVISOR: string = readScript(import.meta.dirname, 'shell/supervisor.sh', {
  SERVICE_USER,
  LAUNCHER,
  FAILED_MARK,
});

const FOR_DOCKER = `
# Volumes belong to the containers' user. The docker group already grants more than these capabilities.
SupplementaryGroups=docker
AmbientCapabilities=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID
CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID
`;

/** Without Docker, the service also holds dynos and builds, which must not outrank the host's other programs. */
const USUAL_WEIGHT = 100;

/** systemd applies a new rank to a running service, so that alone must not restart the dynos. */
export function needsRestart(oldUnit: string, newUnit: string): boolean {
  const rank = /^(?:CPUWeight|MemoryLow)=.*\n/gm;
  return oldUnit.replaceAll(rank, '') !== newUnit.replaceAll(rank, '');
}

export function unitText({ hasDocker }: { readonly hasDocker: boolean }): string {
  return `${UNIT_HEADER} Make changes with \`systemctl edit kith\`.
[Unit]
Description=Kith agent
Wants=network-online.target
After=network-online.target docker.service
RequiresMountsFor=${DATA_DIR}
StartLimitIntervalSec=0

[Service]
User=${SERVICE_USER}
Environment=KITH_DATA=${DATA_DIR}
ExecStartPre=+${SUPERVISOR_FILE} delegate
ExecStart=${SUPERVISOR_FILE} run
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
SyslogIdentifier=kith
RuntimeDirectory=kith
Restart=always
RestartSec=2
# The agent hands its dynos over to other hosts before it stops.
KillMode=mixed
TimeoutStopSec=180

Delegate=yes
CPUAccounting=yes
CPUWeight=${hasDocker ? GIVE_WAY.kith.cpuWeight : USUAL_WEIGHT}
MemoryLow=${GIVE_WAY.kith.keptMiB}M
MemoryAccounting=yes
TasksMax=infinity
OOMPolicy=continue
LimitNOFILE=524288

# bubblewrap needs namespaces and an uncovered /proc. That rules out RestrictNamespaces, ProtectKernelTunables,
# ProtectKernelLogs and ProtectHostname.
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths=${DATA_DIR} -/mnt -/media -/srv -/var/backups
ProtectHome=yes
PrivateTmp=yes
ProtectKernelModules=yes
LockPersonality=yes
RestrictRealtime=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
SystemCallFilter=~@clock @cpu-emulation @module @obsolete @raw-io @reboot @swap
SystemCallErrorNumber=EPERM
AmbientCapabilities=CAP_NET_BIND_SERVICE
CapabilityBoundingSet=CAP_NET_BIND_SERVICE
${hasDocker ? FOR_DOCKER : ''}
[Install]
WantedBy=multi-user.target
`;
}
