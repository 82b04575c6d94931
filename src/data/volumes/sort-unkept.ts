import { isPlainPath, isReservedPath, isWithin } from '../../lib/limits/mount-paths.ts';
import {
  folderOfPath,
  isCachePath,
  isDisposable,
  nameOfPath,
  UNKEPT_FOLDERS_MAX,
  UNKEPT_NAMES_MAX,
  UNKEPT_PATH_LENGTH_MAX,
  unkeptPaths,
  type FileScan,
  type UnkeptData,
} from '../../lib/reports/unkept-data.ts';

/**
 * Sorts what a dyno has written into the folders that need a volume.
 * @param mounts the paths of the dyno's volumes and host folders
 * @param disposable the value of `DISPOSABLE_VAR`
 */
export function sortUnkept(
  scan: FileScan,
  mounts: readonly string[],
  format: 'slug' | 'image',
  disposable: string = '',
): readonly UnkeptData[] {
  const isData = (path: string): boolean => !isCachePath(path) && !isDisposable(path, disposable);
  // Docker puts a volume of its own at a declared path, also inside another mount.
  const declared = scan.declared
    .filter(
      (path) => isData(path) && isNameable(path) && !mounts.includes(path) && !isReservedPath(path, format),
    )
    .map((folder): UnkeptData => ({ folder, databases: [], isWhole: true }));
  const covered = [...mounts, ...scan.declared];
  const written = [...new Set(scan.databases)]
    .filter((path) => isData(path) && !covered.some((outer) => isWithin(outer, path)))
    .sort();
  const code = scan.code.filter((path) => !scan.databases.includes(path.replace(/-(wal|shm|journal)$/, '')));
  const folders = [...Map.groupBy(written.filter(isNameable), folderOfPath)].map(
    ([folder, paths]): UnkeptData => ({
      folder,
      databases: paths.slice(0, UNKEPT_NAMES_MAX).map(nameOfPath),
      isWhole:
        folder !== '/' &&
        !isReservedPath(folder, format) &&
        ![...code, ...covered].some((path) => isWithin(folder, path)),
    }),
  );
  const isInWhole = (inner: UnkeptData): boolean =>
    folders.some((outer) => outer !== inner && outer.isWhole && isWithin(outer.folder, inner.folder));
  const listed = [...declared, ...folders.filter((each) => !isInWhole(each))].slice(0, UNKEPT_FOLDERS_MAX);
  const held = listed.flatMap((each) => (each.isWhole ? each.folder : unkeptPaths(each)));
  const isComplete =
    scan.isCut !== true && written.every((path) => held.some((outer) => isWithin(outer, path)));
  return isComplete ? listed : listed.map((each) => ({ ...each, isPartial: true }));
}

/** U+FFFD stands for bytes that are not UTF-8, so no file has that name. */
function isNameable(path: string): boolean {
  return isPlainPath(path) && path.length <= UNKEPT_PATH_LENGTH_MAX && !path.includes('\uFFFD');
}
