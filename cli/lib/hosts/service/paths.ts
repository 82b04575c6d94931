import { PROGRAM_DIR } from '../../../../src/lib/settings/installation.ts';

export const SERVICE_USER = 'kith';
export const DATA_DIR = '/var/lib/kith';
export const LAUNCHER = `${PROGRAM_DIR}/cli/kith`;
export const COMMANDS: readonly string[] = ['kith', 'git-remote-kith'];
/** Where `peers:add` puts its copy: in the remote user's home, because /tmp may be small or forbid programs. */
export const UPLOAD = '.kith-upload';
/** Exists from a first install until the installer has decided about ports 80 and 443. */
export const PORTS_MARK = `${DATA_DIR}/web-ports-pending`;
export const UNIT_FILE = '/etc/systemd/system/kith.service';
export const NETWORK_UNIT_FILE = '/etc/systemd/system/kith-network.service';
export const NETWORK_SOCKET_FILE = '/etc/systemd/system/kith-network.socket';
export const BRIDGES_UNIT_FILE = '/etc/systemd/system/kith-bridges.service';
export const BRIDGES_SCRIPT_FILE = '/usr/local/libexec/kith-bridges';
/** Files with later names override it, such as the usual 99-*.conf. */
export const SYSCTL_FILE = '/etc/sysctl.d/60-kith.conf';
export const SUPERVISOR_FILE = '/usr/local/libexec/kith-service';
/** The supervisor creates this file when the agent exits with an error. */
export const FAILED_MARK = '/run/kith/failed';
/** Exists while systemd manages the host. See sd_booted(3). */
export const SYSTEMD_MARK = '/run/systemd/system';
