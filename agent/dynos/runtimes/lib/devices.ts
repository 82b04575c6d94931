import { access, constants, readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { PlatformError } from '../../../../src/errors.ts';

/** The device node `source`, which the dyno sees at `path`. It needs `group` to open it, unless that is null. */
export type Device = { readonly source: string; readonly path: string; readonly group: number | null };

const FOR_GROUP = 0o060;
const FOR_ALL = 0o006;

/**
 * Resolves links such as /dev/serial/by-id/…, and folders such as /dev/dri or /dev/bus/usb.
 * @param user whether the dyno has its own user, or runs as the agent and keeps the agent's groups
 * @throws PlatformError if a device is missing, or the dyno could not open it
 */
export async function findDevices(
  paths: readonly string[],
  user: 'own' | 'agent',
): Promise<readonly Device[]> {
  const devices = new Map<string, Device>();
  for (const asked of paths) {
    const nodes = await nodesAt(asked);
    if (nodes.length === 0)
      throw new PlatformError('unavailable', `This host has no device "${asked}". Plug it in`);
    for (const path of nodes) {
      if (user === 'agent') await mustBeOpenToAgent(path);
      devices.set(path, {
        source: await realpath(path),
        path,
        group: user === 'own' ? await groupFor(path) : null,
      });
    }
  }
  return [...devices.values()];
}

export function groupsOf(devices: readonly Device[]): string[] {
  return [...new Set(devices.flatMap(({ group }) => (group === null ? [] : [String(group)])))];
}

/** Skips links to folders below `path`, which could form a loop. */
async function nodesAt(path: string): Promise<readonly string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => null);
  if (entries === null) return await ifDevice(path);
  const found = entries.map((entry) => (entry.isDirectory() ? nodesAt : ifDevice)(join(path, entry.name)));
  return (await Promise.all(found)).flat();
}

async function ifDevice(path: string): Promise<readonly string[]> {
  const found = await stat(path).catch(() => null);
  return found !== null && (found.isCharacterDevice() || found.isBlockDevice()) ? [path] : [];
}

/** Never root's group, which opens much more than the device. */
async function groupFor(path: string): Promise<number | null> {
  const { mode, gid } = await stat(path);
  if ((mode & FOR_ALL) === FOR_ALL) return null;
  if (gid !== 0 && (mode & FOR_GROUP) !== 0) return gid;
  if ((mode & FOR_ALL) !== 0) return null;
  throw new PlatformError(
    'unavailable',
    `Only its owner may open "${path}". Add a udev rule with GROUP="plugdev", MODE="0660"`,
  );
}

async function mustBeOpenToAgent(path: string): Promise<void> {
  await access(path, constants.R_OK).catch((cause: unknown) => {
    const message = `The agent's user may not open "${path}". Add the user to the device's group and reboot`;
    throw new PlatformError('unavailable', message, { cause });
  });
}
