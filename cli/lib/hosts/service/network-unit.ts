import { NETWORK_HELPER_SOCKET } from '../../../../src/lib/settings/network-helper.ts';
import { LAUNCHER, SERVICE_USER } from './paths.ts';
import { UNIT_HEADER } from './unit.ts';
import { GIVE_WAY } from '../../../../src/lib/limits/give-way.ts';

export const STATE_DIR = '/run/kith-network';

/** bubblewrap and containers hide /run from dynos. */
export const NETWORK_SOCKET_UNIT = `${UNIT_HEADER}
[Unit]
Description=Kith network helper socket

[Socket]
ListenStream=${NETWORK_HELPER_SOCKET}
SocketUser=${SERVICE_USER}
SocketMode=0600
RemoveOnStop=yes

[Install]
WantedBy=sockets.target
`;

/**
 * Runs agent/network/network-helper/main.ts from the installed program, which belongs to root, never from a version that
 * `kith upgrade` stored.
 * @param digest identifies the helper's code, so that the unit changes when the helper needs a restart
 */
export function networkUnitText(digest: string): string {
  return `${UNIT_HEADER} Helper version: ${digest}
[Unit]
Description=Kith network helper
Requires=kith-network.socket
# At shutdown, the agent hands its addresses over first.
Before=kith.service
StartLimitIntervalSec=0

[Service]
ExecStart=${LAUNCHER} --network-helper ${STATE_DIR}
SyslogIdentifier=kith-network
# After a crash, the next helper restores the interfaces' settings.
Restart=on-failure
RestartSec=1
RuntimeDirectory=kith-network
RuntimeDirectoryPreserve=yes
# The helper needs its \`ip\` processes while it stops.
KillMode=mixed
TimeoutStopSec=15
OOMScoreAdjust=${GIVE_WAY.networkHelper.score}
CPUWeight=${GIVE_WAY.networkHelper.cpuWeight}
MemoryLow=${GIVE_WAY.networkHelper.keptMiB}M

DynamicUser=yes
AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW
CapabilityBoundingSet=CAP_NET_ADMIN CAP_NET_RAW
NoNewPrivileges=yes
ProtectHome=yes
PrivateDevices=yes
ProtectControlGroups=yes
ProtectKernelModules=yes
LockPersonality=yes
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @raw-io @reboot @swap
SystemCallErrorNumber=EPERM
`;
}
