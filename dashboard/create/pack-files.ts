import ignore, { type Ignore } from 'ignore';
import { BLOCK_BYTES, octal, writeHeader } from '../../src/lib/tar-header.ts';

/** `path` is relative to the folder that the user has picked. */
export type PickedFile = { readonly path: string; readonly content: Blob };

const NAME_BYTES_MAX = 100;
const encoder = new TextEncoder();

/** Applies the `.gitignore` files among them. A deeper one wins, but cannot bring back files of an ignored folder. */
export async function withoutIgnored(files: readonly PickedFile[]): Promise<readonly PickedFile[]> {
  const rules: (readonly [folder: string, Ignore])[] = [];
  const isKept = ({ path }: PickedFile): boolean =>
    rules.reduce((wasKept, [folder, rule]) => {
      if (!path.startsWith(folder) || path === folder) return wasKept;
      const { ignored, unignored } = rule.test(path.slice(folder.length));
      return unignored || (wasKept && !ignored);
    }, true);
  const lists = files.filter(({ path }) => /(?:^|\/)\.gitignore$/.test(path));
  for (const { path, content } of lists.toSorted((a, b) => a.path.length - b.path.length)) {
    const folder = path.slice(0, -'.gitignore'.length);
    if (isKept({ path: folder, content }))
      rules.push([folder, ignore({ ignorecase: false }).add(await content.text())]);
  }
  return files.filter(isKept);
}

/** Makes a GNU tar archive. It only refers to the files, so a large folder takes little memory. */
export async function packFiles(files: readonly PickedFile[]): Promise<Blob> {
  const parts: Blob[] = [];
  for (const { path, content } of files) {
    if (encoder.encode(path).length > NAME_BYTES_MAX)
      parts.push(entry('././@LongLink', 'L', 0, new Blob([path, '\0'])));
    // Browsers hide a file's mode, so scripts and programs are told by their first bytes.
    const start = await content.slice(0, 4).text();
    parts.push(entry(path, '0', start.startsWith('#!') || start === '\x7fELF' ? 0o755 : 0o644, content));
  }
  return new Blob([...parts, new Uint8Array(2 * BLOCK_BYTES)]);
}

function entry(name: string, type: string, mode: number, content: Blob): Blob {
  const header = writeHeader(new Uint8Array(BLOCK_BYTES), {
    name,
    mode: octal(mode, 7),
    uid: octal(0, 7),
    gid: octal(0, 7),
    size: octal(content.size),
    time: octal(Math.floor(Date.now() / 1_000)),
    type,
    magic: 'ustar  ',
  });
  return new Blob([
    header,
    content,
    new Uint8Array((BLOCK_BYTES - (content.size % BLOCK_BYTES)) % BLOCK_BYTES),
  ]);
}
