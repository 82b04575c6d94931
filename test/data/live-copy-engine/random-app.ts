import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { systemCall, unless } from '../../../agent/lib/files/system-calls.ts';
import { writeXattrs } from '../../../agent/data/lib/volume-files/xattrs.ts';

export type Draw = (below: number) => number;

const REFUSALS = ['ENOENT', 'EEXIST', 'EISDIR', 'ENOTDIR', 'ENOTEMPTY', 'EINVAL', 'EPERM', 'EACCES'];
const SIZES = [0, 1, 100, 4096, 5000, 65_536, 131_072, 131_073, 300_000];

/** `SEED=7 vitest run mirror-engine` explores other runs. */
export function drawing(name: string): Draw {
  let count = 0;
  return (below) =>
    hash('sha1', `${process.env['SEED']} ${name} ${count++}`, 'buffer').readUInt32BE() % below;
}

/** Few names and sizes, so that operations collide. */
export function changeAtRandom(root: string, draw: Draw, count: number) {
  const pick = <T>(list: readonly T[]) => list[draw(list.length)];
  for (let done = 0; done < count; done += 1) {
    const entries = fs.readdirSync(root, { recursive: true, withFileTypes: true });
    const paths = (fits: (entry: fs.Dirent) => boolean) =>
      entries
        .filter(fits)
        .map((entry) => join(entry.parentPath, entry.name))
        .sort();
    const folder = () => pick([root, ...paths((entry) => entry.isDirectory())])!;
    const fresh = () => join(folder(), 'abcde'[draw(5)]!);
    const file = () => pick(paths((entry) => entry.isFile())) ?? join(root, 'none');
    const any = () => pick(paths(() => true)) ?? join(root, 'none');
    const data = () => Buffer.alloc(pick(SIZES)!, draw(4));
    const within = (path: string, flags: string, work: (fd: number) => unknown) => {
      const fd = fs.openSync(path, flags);
      unless(REFUSALS, () => work(fd));
      fs.closeSync(fd);
    };
    const write = (path: string) =>
      within(path, 'r+', (fd) => fs.writeSync(fd, data(), 0, undefined, pick(SIZES)));
    const operations = [
      () => fs.mkdirSync(fresh()),
      () => fs.mkdirSync(fresh()),
      () => fs.writeFileSync(fresh(), data(), { flag: 'wx' }),
      () => fs.writeFileSync(fresh(), data(), { flag: 'wx' }),
      () => write(file()),
      () => write(file()),
      () => fs.truncateSync(file(), pick(SIZES)),
      () => fs.renameSync(any(), fresh()),
      () => fs.renameSync(folder(), fresh()),
      () => fs.linkSync(any(), fresh()),
      () => fs.symlinkSync(`nowhere${draw(2)}`, fresh()),
      () => systemCall('mkfifo', fresh(), 0o644),
      () => fs.rmSync(any(), { recursive: true }),
      () => fs.chmodSync(file(), pick([0o444, 0o600, 0o755])!),
      () => fs.chmodSync(folder(), pick([0o700, 0o2755])!),
      () => fs.lutimesSync(any(), 1, draw(2)),
      () =>
        within(draw(2) ? file() : folder(), 'r', (fd) =>
          writeXattrs(fd, [[`user.${draw(2)}`, btoa(`${draw(2)}`)]]),
        ),
      () => {
        const path = fresh();
        fs.linkSync(file(), path);
        write(path);
        fs.unlinkSync(path);
      },
    ];
    unless<unknown>(REFUSALS, pick(operations)!);
  }
}
