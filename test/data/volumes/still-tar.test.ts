import { lstatSync, mkdirSync, readFileSync, readlinkSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { unpackArchive } from '../../../agent/data/lib/volume-tar.ts';
import { stillTar } from '../../../agent/data/volumes/still-tar.ts';
import { writeFiles } from '../../deploys/compose/folder.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test.for(['a folder', 'the root'])(
  "follows the link for %s at rest, and keeps the user's links",
  async (what) => {
    await using dir = await tempDir();
    const at = (path: string): string => join(dir.path, path);
    writeFiles(dir.path, {
      'volume/-db/rows': 'new',
      'volume/é/2026/a.jpg': 'photo',
      'busy/-db/rows': 'new',
    });
    for (const root of ['volume', 'busy']) symlinkSync('é/2026', at(`${root}/latest`));
    symlinkSync(at('volume/é'), at('busy/é'));
    symlinkSync(at('volume'), at('resting'));
    const [folder, path] = what === 'the root' ? ['resting', '/latest'] : ['busy', '/é/2026'];
    const inPlace = [Buffer.from(path).toString('latin1')];
    mkdirSync(at('out'));
    const tar = stillTar({ folder: at(folder), inPlace, at: 0, signal: new AbortController().signal });
    await unpackArchive(tar, at('out'), () => {});
    expect(lstatSync(at('out/é')).isDirectory()).toBe(true);
    expect(readlinkSync(at('out/latest'))).toBe('é/2026');
    expect(['-db/rows', 'latest/a.jpg'].map((name) => readFileSync(at(`out/${name}`), 'utf8'))).toEqual([
      'new',
      'photo',
    ]);
  },
);
