/* What `kith service:install` leaves for the agent to read. Only root can write these paths. */

export const PROGRAM_DIR = '/opt/kith';
/** Exists if the Debian package owns `PROGRAM_DIR`, the commands and their completions. */
export const PACKAGE_MARK = `${PROGRAM_DIR}/.debian`;
/** The name of a file that tells our copy from other files in `PROGRAM_DIR`. It holds a `CopySource`, or nothing before 0.10.0. */
export const COPY_MARK = '.installed';
/** Holds the build that has written the units. The installer writes it after them. */
export const UNITS_MARK = '/usr/local/share/kith-units';

export const COPY_SOURCES = ['checkout', 'npm', 'pushed'] as const;
export type CopySource = (typeof COPY_SOURCES)[number];

/**
 * How an installation that is older than its agent got onto the host. A `copy` does not name its source. With `units`,
 * the program is current, but its installer has not finished. The `bare` ones run without the service.
 */
export type OldInstallation = CopySource | 'copy' | 'deb' | 'units' | 'bare-checkout' | 'bare-npm';
