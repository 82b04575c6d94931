/* Paths in a repository are relative and use `/`. The root is the empty path. */
import { PlatformError } from '../../../errors.ts';
import { visibleText } from '../../../lib/text/visible-text.ts';

/**
 * Normalizes a path that a user gave. A leading slash means the repository's root.
 * @throws PlatformError `invalid_params`
 */
export function parseRepositoryPath(setting: string, text: string): string {
  const invalid = (why: string, hint: string): PlatformError =>
    new PlatformError('invalid_params', `Invalid ${setting} "${visibleText(text)}": ${why}`, { hint });
  const hint = "Give the path from the repository's root, such as apps/web";
  if (/\p{Cc}/u.test(text)) throw invalid('it has control characters', hint);
  if (/^(?:[A-Za-z]:[\\/]|~\/)/.test(text)) throw invalid('it is a path on your computer', hint);
  if (text.includes('\\')) throw invalid('it has backslashes', `Use slashes: ${text.replaceAll('\\', '/')}`);
  if (text.trim().split('/').includes('..')) throw invalid('it must not contain ".."', hint);
  return resolvePath('', text.trim()) ?? '';
}

/** Null if the path leaves the repository. */
export function resolvePath(folder: string, path: string): string | null {
  const parts = partsOf(folder);
  for (const part of partsOf(path)) {
    if (part !== '..') parts.push(part);
    else if (parts.pop() === undefined) return null;
  }
  return parts.join('/');
}

/** npm, Maven and MSBuild accept Windows paths on every system. */
export function withSlashes(path: string): string {
  return path.replaceAll(/\\+/g, '/');
}

export function inFolder(folder: string, name: string): string {
  return folder === '' ? name : `${folder}/${name}`;
}

export function isWithin(folder: string, path: string): boolean {
  return folder === '' || path === folder || path.startsWith(`${folder}/`);
}

/** The part of `path` that follows `folder`. */
export function below(folder: string, path: string): string {
  return folder === '' ? path : path.slice(folder.length + 1);
}

export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Nearest first, ending with the root. */
export function ancestorsOf(path: string): readonly string[] {
  return path === '' ? [] : [parentOf(path), ...ancestorsOf(parentOf(path))];
}

export function partsOf(path: string): string[] {
  return path.split('/').filter((part) => part !== '' && part !== '.');
}
