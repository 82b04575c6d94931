import type { ConfigVars } from '../../config-vars.ts';
import type { Field } from '../file/field.ts';
import { isConfined } from '../file/confinement.ts';
import { keptFiles } from '../file/reading.ts';

/** How to build a context, wherever it lies. */
export type Recipe = {
  /** Relative to the context. */
  readonly file: string;
  readonly inline: string | null;
  readonly target: { readonly at: string; readonly value: string | null };
  readonly args: ConfigVars;
};

export type GitSource = {
  readonly tag: 'git';
  /** May hold a password. */
  readonly url: string;
  readonly ref: string;
  readonly folder: string;
  readonly recipe: Recipe;
};

/** Reads `URL#REF:FOLDER`. https://docs.docker.com/build/concepts/context/#git-repositories */
export function planGitSource(context: Field, recipe: Recipe): GitSource {
  const [, url, ref, folder] =
    /^((?:(?:https?|ssh|git|file):\/\/|git@)[^\s#?]+)(?:#([^\s:]*)(?::(.*))?)?$/.exec(context.mustText()) ??
    [];
  if (url === undefined || /\.(?:tar(?:\.\w+)?|tgz)$/.test(url))
    throw context.invalid(
      'expected a folder or a git repository',
      'Write a repository as https://example.com/shop.git#BRANCH:FOLDER',
    );
  if (isConfined() && keptFiles() === null)
    throw context.invalid(
      'only the CLI can build from a git repository',
      'Upload a folder that contains the code, or run `kith compose:up`',
    );
  return { tag: 'git', url, ref: ref || 'HEAD', folder: folder || '.', recipe };
}
