import { isUtf8 } from 'node:buffer';
import { lstatSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { ProjectFile } from '../../../../../src/api/projects/project.ts';
import { decodeText } from '../../../../../src/lib/text/decode-text.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { readWhole } from '../../../line/read-whole.ts';
import { hostsFile, mustBeLocal, ownerOf, USUAL_OWNER } from './confinement.ts';
import { currentReading, earlierFile, keptFiles, type KeptFiles } from './reading.ts';
import { asUnixText, isProgram, linuxContent, trackedFiles } from './windows-checkout.ts';

type Access = Pick<ProjectFile, 'mode' | 'uid' | 'gid'>;

const BYTES_MAX = 1_024 * 1_024;

/** Reads a Compose file, or a small file that it names. */
export function readLocal(path: string): ProjectFile {
  const kept = keptFiles();
  const files = currentReading()?.files;
  const file =
    kept === null
      ? (files?.get(path) ?? hostsFile(path) ?? readDisk(path, mustBeLocal(path)))
      : readKept(kept, path);
  files?.set(path, file);
  return file;
}

export function readLocalText(path: string): string {
  // Outside a plan, the text is only parsed, so Windows need not ask git about it.
  if (currentReading() === null) return decodeText(readWhole(mustBeLocal(path), BYTES_MAX));
  return decodeText(bytesOf(readLocal(path)));
}

export function bytesOf({ content, encoding }: ProjectFile): Buffer {
  return Buffer.from(content, encoding);
}

function readDisk(path: string, native: string): ProjectFile {
  const bytes = readWhole(native, BYTES_MAX);
  if (process.platform === 'win32') return fromWindows(native, bytes, earlierFile(path));
  const found = statSync(native);
  if (!found.isFile())
    return fileOf(bytes, { mode: (found.mode & 0o111) === 0 ? 0o444 : 0o555, uid: 0, gid: 0 });
  const earlier = process.platform === 'darwin' ? earlierFile(path) : undefined;
  const mode = found.mode & 0o777;
  // A Mac's owner means nothing to a container, so one that works stays.
  const { uid, gid } = earlier?.mode === mode ? earlier : ownerOf(found, currentReading()?.keepsOwners);
  return fileOf(bytes, { mode, uid, gid });
}

/** What Windows cannot know stays as the last run has set it, so that the service does not restart or lose access. */
function fromWindows(native: string, bytes: Buffer, earlier: ProjectFile | undefined): ProjectFile {
  const [tracked] = trackedFiles(dirname(native), basename(native)).values();
  if (tracked?.isLink === true && !lstatSync(native).isSymbolicLink())
    throw new UsageError(
      `Cannot use "${native}": it is a symbolic link in git, but was checked out as a text file`,
      'Name the target of the link instead, or clone with `git clone -c core.symlinks=true`',
    );
  const content = linuxContent(native, bytes, tracked);
  const sent = earlier && bytesOf(earlier);
  const forms = tracked === undefined ? [bytes, asUnixText(bytes)] : [content];
  const isSame = sent !== undefined && forms.some((form) => form.equals(sent));
  const { mode, uid, gid } = earlier ?? { mode: 0o644, ...USUAL_OWNER };
  const mustRun = tracked?.isExecutable === true || (!isSame && isProgram(bytes));
  const access = { mode: mustRun && (mode & 0o111) === 0 ? mode | ((mode & 0o444) >> 2) : mode, uid, gid };
  return fileOf(isSame ? sent : content, access);
}

function fileOf(bytes: Buffer, access: Access): ProjectFile {
  const encoding = isUtf8(bytes) && !bytes.includes(0) ? 'utf8' : 'base64';
  return { content: bytes.toString(encoding), encoding, ...access };
}

function readKept({ files }: KeptFiles, path: string): ProjectFile {
  const file = files[path];
  if (file !== undefined) return file;
  throw new UsageError(
    `Cannot use "${path}": it is not among the files that Kith keeps for the project`,
    "Run `kith compose:up` in the project's folder, or upload that folder",
  );
}
