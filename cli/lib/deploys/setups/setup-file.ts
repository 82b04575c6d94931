import { readFile, stat } from 'node:fs/promises';
import { join, resolve, sep } from 'node:path';
import { readManifest } from '../../../../outside/read-manifest.ts';
import { readAppJson } from '../../../../src/deploys/builds/app-json.ts';
import { readKithFields } from '../../../../src/deploys/setups/kith-fields.ts';
import { setupOf, type AppSetup } from '../../../../src/deploys/setups/setup-types.ts';
import { strayKeys } from '../../../../src/deploys/setups/stray-keys.ts';
import { decodeText } from '../../../../src/lib/text/decode-text.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { CliError } from '../../line/cli-error.ts';
import { fileError } from '../../line/file-error.ts';
import type { World } from '../../line/world.ts';

const READ_MS = 10 * 60_000;

/** The text of app.json in a folder or an archive, or null if there is none. */
export async function readSetupText({ cwd }: World, source: string): Promise<string | null> {
  const path = resolve(cwd, source);
  const found = await stat(path).catch((cause: unknown) => Promise.reject(fileError(path, cause)));
  if (found.isFile() && path.endsWith('.json'))
    throw new CliError(`Expected a folder or an archive, got "${source}"`, {
      hint: 'Name the folder that holds app.json',
    });
  if (found.isFile()) return readManifest(path, AbortSignal.timeout(READ_MS));
  return textOrNull(join(path, 'app.json'));
}

/** Null if the file does not exist. */
export function textOrNull(file: string): Promise<string | null> {
  return readFile(file).then(
    (bytes) => decodeText(bytes),
    (cause: NodeJS.ErrnoException) =>
      cause.code === 'ENOENT' ? null : Promise.reject(fileError(file, cause)),
  );
}

export function hasKithKey(text: string | null): text is string {
  if (text === null) return false;
  return readAppJson(text).appJson?.kith !== undefined || strayKeys(text).errors.length > 0;
}

/** @throws CliError with every flaw of the file */
export function parseSetup(text: string): AppSetup {
  const { appJson, errors } = readAppJson(text);
  const read = readKithFields(appJson?.kith);
  const flaws = [...errors, ...read.errors, ...strayKeys(text).errors];
  if (appJson !== null && flaws.length === 0) return setupOf(appJson, read.kith);
  throw new CliError('Invalid app.json. Nothing was changed', {
    hint: flaws.map((flaw) => `app.json: ${visibleText(flaw)}`).join('\n'),
  });
}

/** The build of an app in a monorepo needs the repository's root, of which `dir` may be the app's folder. */
export function sourceRoot(
  { cwd }: World,
  dir: string,
  { kith }: AppSetup,
): { readonly root: string; readonly folder: string | null } {
  const path = resolve(cwd, dir);
  const folder = kith.layout?.folder ?? '';
  const tail = sep + join(folder);
  return folder !== '' && path.endsWith(tail)
    ? { root: path.slice(0, -tail.length) || sep, folder }
    : { root: dir, folder: null };
}
