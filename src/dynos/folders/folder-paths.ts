import { isPlainPath } from '../../lib/limits/mount-paths.ts';

/** Folders with sockets, devices or other containers' files, and the folders around them. */
const RESERVED =
  /^\/(?:(?:proc|sys|dev|boot|run(?!\/media\/)|var\/run|var\/lib\/(?:docker|containerd))(?:\/|$)|(?:etc|usr|var|var\/lib|tmp|root)$|root\/\.)/;
/** Root runs or trusts the files in these. */
const READ_ONLY =
  /^\/(?:etc|usr|s?bin|lib(?:32|64)?|opt\/kith|var\/spool|var\/lib\/(?:dpkg|rpm))(?:\/|$)|^\/opt$/;

/** Whether dynos may have this path as a host folder, which does not count as root on the host. */
export function mayBeFolder(path: string, access: 'read' | 'write'): boolean {
  if (!isPlainPath(path) || path.includes('\\') || RESERVED.test(path)) return false;
  return access === 'read' || !READ_ONLY.test(path);
}
