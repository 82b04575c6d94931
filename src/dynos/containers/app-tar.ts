import { promises, Readable } from 'node:stream';
import { extract, pack, type Header, type Pack } from 'tar-stream';
import { asError } from '../../errors.ts';
import { DYNO_UID } from './users.ts';
import { archiveTime } from './archive-time.ts';

/** Other entry types, such as devices, are dropped because the Engine unpacks as root. */
const KINDS: readonly unknown[] = ['file', 'directory', 'symlink', 'link'];
/** Strips the setuid, setgid and sticky bits. */
const MODE_MASK = 0o777;
const APP = 'app';
const OWN_FOLDER = { type: 'directory', mode: 0o755, uid: DYNO_UID, gid: DYNO_UID } as const;

/** `name` is an absolute path. By default, the folder belongs to the dyno user. */
export type Folder = Pick<Header, 'name'> & Partial<Pick<Header, 'mode' | 'uid' | 'gid' | 'mtime'>>;

/**
 * Rewrites a tar of `/app` as a tar of `/` for the Engine to unpack, with every file owned by the dyno user.
 * Holds only one chunk in memory at a time.
 * @param folderTime for `/app` and other folders that the tar does not list. With it, equal inputs give equal bytes.
 */
export function appTar(files: Readable, folderTime?: Date): Readable {
  const output = pack();
  const listed = new Set<string>();
  const listAbove = ({ name, type }: Pick<Header, 'name' | 'type'>): void => {
    for (let end = name.indexOf('/'); end !== -1; end = name.indexOf('/', end + 1)) {
      const above = name.slice(0, end);
      if (!listed.has(above))
        output.entry({ ...OWN_FOLDER, name: `${above}/`, ...(folderTime && { mtime: folderTime }) });
      listed.add(above);
    }
    if (type !== 'file') listed.add(name);
  };
  listAbove({ name: `${APP}/`, type: 'directory' });
  const input = extract();
  const fed = promises.pipeline(files, input);
  // An input error also ends the `rewrite` loop, and is reported on the output stream.
  fed.catch(() => {});
  void rewrite(input, output, listAbove)
    .then(() => fed)
    .then(
      () => output.finalize(),
      (error: unknown) => output.destroy(asError(error)),
    );
  return Readable.from(output, { objectMode: false });
}

/** A tar of empty folders. */
export function folderTar(folders: readonly Folder[]): Readable {
  const output = pack();
  for (const folder of folders) {
    const { name, mode, uid, gid, mtime = new Date(0) } = { ...OWN_FOLDER, ...folder };
    output.entry({ name: `${name.slice(1)}/`, type: 'directory', mode, uid, gid, mtime });
  }
  output.finalize();
  return Readable.from(output, { objectMode: false });
}

async function rewrite(
  input: ReturnType<typeof extract>,
  output: Pack,
  listAbove: (header: Header) => void,
): Promise<void> {
  let mtime: Date | null | undefined;
  for await (const entry of input) {
    if (mtime === undefined) mtime = archiveTime(entry.header);
    const header = ownHeader(entry.header);
    if (header === null) {
      entry.resume();
      continue;
    }
    // In a layer, an unlisted folder would belong to root, even if a lower layer has it.
    listAbove(header);
    const sink = output.entry(mtime === null ? header : { ...header, mtime });
    if (header.type !== 'file') {
      entry.resume();
      continue;
    }
    // Node's `pipeline` costs more to set up than a small file costs to copy.
    await new Promise<void>((resolve, reject) => {
      entry.pipe(sink, (error) => (error ? reject(error) : resolve()));
    });
  }
}

function ownHeader(header: Header): Header | null {
  if (!KINDS.includes(header.type)) return null;
  const name = underApp(header.name);
  if (name === APP) return null;
  return {
    ...header,
    name,
    // PAX records would restore the old name.
    pax: null,
    mode: header.mode & MODE_MASK,
    uid: DYNO_UID,
    gid: DYNO_UID,
    uname: '',
    gname: '',
    // A hard link refers to another entry, so it needs the same prefix. Symlink targets stay unchanged.
    ...(header.type === 'link' ? { linkname: underApp(header.linkname) } : {}),
  };
}

function underApp(name: string): string {
  const parts = name.split('/').filter((part) => part !== '' && part !== '.');
  return [APP, ...parts].join('/');
}
