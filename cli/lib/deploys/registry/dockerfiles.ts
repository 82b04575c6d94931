import { existsSync, globSync } from 'node:fs';
import { basename, extname, join, sep } from 'node:path';
import { CliError, UsageError } from '../../line/cli-error.ts';
import { mustNameTypes, parseTypeTag, type TypeTag } from './image-names.ts';

export type ImageBuild = TypeTag & { readonly dockerfile: string };

/** Plans one build from `./Dockerfile`. */
export function singleBuild(cwd: string, words: readonly string[]): readonly ImageBuild[] {
  const wanted = mustNameTypes(words).map(parseTypeTag);
  const hint = 'With --recursive, each type is built from its Dockerfile.TYPE';
  if (wanted.length > 1) throw new UsageError('Several process types require --recursive', hint);
  if (!existsSync(join(cwd, 'Dockerfile'))) throw new CliError(`There is no Dockerfile in ${cwd}`, { hint });
  return wanted.map((each) => ({ ...each, dockerfile: 'Dockerfile' }));
}

/** Plans a build from the nearest `Dockerfile.TYPE` for each named type, or for all types if none is named. */
export function recursiveBuilds(cwd: string, words: readonly string[]): readonly ImageBuild[] {
  const files = globSync('**/Dockerfile.*', { cwd, exclude: ['**/node_modules'] })
    .filter((file) => /^Dockerfile\.(?!dockerignore$)[\w-]+$/.test(basename(file)))
    .sort((a, b) => depthOf(a) - depthOf(b) || a.localeCompare(b));
  const byType = Map.groupBy(files, (file) => extname(file).slice(1));
  if (byType.size === 0) throw missing('TYPE', cwd);
  return (words.length > 0 ? words : [...byType.keys()]).map(parseTypeTag).map(({ type, tag }) => {
    const [dockerfile, rival] = byType.get(type) ?? [];
    if (dockerfile === undefined) throw missing(type, cwd);
    if (rival === undefined || depthOf(rival) > depthOf(dockerfile)) return { type, tag, dockerfile };
    throw new CliError(`Both ${dockerfile} and ${rival} build "${type}"`, {
      hint: 'Run the command in one of their folders',
    });
  });
}

function depthOf(file: string): number {
  return file.split(sep).length;
}

function missing(type: string, cwd: string): CliError {
  return new CliError(`There is no Dockerfile.${type} in ${cwd} or below`, {
    hint: 'Omit --recursive to build ./Dockerfile',
  });
}
