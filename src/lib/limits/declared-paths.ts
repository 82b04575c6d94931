/* The rules for an image's `VOLUME` paths that hold both in a Compose project and for a single app. */
import { shortName } from '../names/short-name.ts';
import { isPlainPath, isReservedPath } from './mount-paths.ts';

/**
 * The declared paths that need a volume. Only a mount at exactly that path counts, because Docker puts a temporary
 * volume even inside another mount.
 */
export function pathsToKeep(declared: readonly string[], taken: readonly string[]): readonly string[] {
  return declared.filter(
    (path) => isPlainPath(path) && !isReservedPath(path, 'image') && !taken.includes(path),
  );
}

/** Such as `at-var-lib-mysql`. */
export function volumeNameAt(path: string): string {
  return shortName(`at${path}`);
}
