import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { PlatformError } from '../../../../src/errors.ts';
import type { LeftFiles } from '../../../../src/interfaces/runtime.ts';
import {
  DATABASE_PARTS,
  partName,
  type TrashedData,
  type UnkeptData,
} from '../../../../src/lib/reports/unkept-data.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import { removeTree } from '../../../lib/files/remove-tree.ts';
import { copyOut, folderRights } from './copy-out.ts';
import { measureFolder } from './measure-data.ts';

export type Staging = {
  readonly files: LeftFiles;
  /** The paths of the dyno's volumes and host folders. */
  readonly mounts: readonly string[];
  readonly bytesMax: number;
  /** A folder without databases counts only with a file from after this time, in wall ms. */
  readonly since: number;
  /** Makes unreadable data a loss. Otherwise it fails the whole copy, which can then be tried again. */
  readonly isLastTry: boolean;
};

class DoesNotFit extends Error {}

/** Whether a copy has failed because it exceeds `bytesMax`, or because the disk is full. */
export function isUnfit(error: unknown): boolean {
  return (
    error instanceof DoesNotFit ||
    isNoSpace(error) ||
    (error instanceof PlatformError && error.code === 'disk_full')
  );
}

/** Copies a dyno's data, with one folder in `dir` for each part. An unreadable folder gives its databases. */
export async function stageCopy(
  dir: string,
  unkept: readonly UnkeptData[],
  { files, mounts, bytesMax, since, isLastTry }: Staging,
): Promise<TrashedData & { readonly weight: number }> {
  const kept: TrashedData['kept'][number][] = [];
  const lost: TrashedData['lost'][number][] = [];
  let [usedBytes, weight] = [0, 0];
  async function* counted(tar: Readable): AsyncGenerator<Buffer> {
    for await (const chunk of tar as AsyncIterable<Buffer>) {
      usedBytes += chunk.length;
      if (usedBytes > bytesMax) throw new DoesNotFit();
      yield chunk;
    }
  }
  const limited: LeftFiles = async (path, kind) => {
    const tar = await files(path, kind);
    return tar && Readable.from(counted(tar), { objectMode: false });
  };
  const others = [...mounts, ...unkept.flatMap(({ folder, isWhole }) => (isWhole ? folder : []))];
  async function copies(data: UnkeptData, into: string): Promise<boolean> {
    const before = usedBytes;
    try {
      await mkdir(into, { recursive: true, mode: 0o755 });
      return (await copyOut(limited, data, others, into)).length === 0;
    } catch (error) {
      if (isUnfit(error) || !isLastTry) throw error;
      usedBytes = before;
      lost.push({ data: data.isWhole ? { ...data, databases: [] } : data, why: 'unreadable' });
      if (data.isWhole) await removeTree(into);
      else for (const end of DATABASE_PARTS) await rm(join(into, data.databases[0] + end), { force: true });
      return false;
    }
  }
  for (const { folder, databases, isWhole } of unkept.toSorted((a, b) => +a.isWhole - +b.isWhole)) {
    const part = partName(
      folder,
      kept.map((each) => each.part),
    );
    const into = join(dir, part);
    const hasAll = isWhole && (await copies({ folder, databases, isWhole }, into));
    const names: string[] = [];
    for (const name of databases)
      if (hasAll || (await copies({ folder, databases: [name], isWhole: false }, into))) names.push(name);
    const found = hasAll || names.length > 0 ? await measureFolder(into) : null;
    if (found === null || (names.length === 0 && found.writtenAt <= since)) {
      await removeTree(into);
      continue;
    }
    const data = { folder, databases: names, isWhole: hasAll };
    await (
      await folderRights(into, data, await readdir(into))
    )(into);
    kept.push({ ...data, part });
    weight += found.bytes;
  }
  const partial = unkept.find(({ isPartial }) => isPartial === true);
  if (partial !== undefined) lost.push({ data: partial, why: 'unlisted' });
  return { kept, lost, weight };
}
