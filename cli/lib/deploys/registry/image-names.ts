import {
  DEFAULT_TAG,
  REPOSITORY_TYPE_PATTERN,
  TAG_PATTERN,
} from '../../../../src/ledger/registry/registry-types.ts';
import { UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { registryOf } from './docker.ts';

export type TypeTag = { readonly type: string; readonly tag: string };

export const TYPES_ARG = {
  is: 'rest',
  summary: 'process types, optionally with a tag: web worker:v2',
} as const;

export function mustNameTypes(words: readonly string[]): readonly string[] {
  if (words.length > 0) return words;
  throw new UsageError('No process type was given', 'Name one or more, such as web');
}

/** Parses `TYPE` or `TYPE:TAG`. */
export function parseTypeTag(word: string): TypeTag {
  const [type = '', tag = DEFAULT_TAG, ...rest] = word.split(':');
  if (REPOSITORY_TYPE_PATTERN.test(type) && TAG_PATTERN.test(tag) && rest.length === 0) return { type, tag };
  throw new UsageError(
    `Expected TYPE or TYPE:TAG, got "${word}"`,
    'For the type, use lower-case letters and digits, separated by dashes or underscores',
  );
}

/** `PEER/APP`. Fails if the app does not exist, before Docker spends time on it. */
export async function imagePrefix(context: Context): Promise<string> {
  const { name } = await context.api.get(await context.appPath());
  return `${await registryOf(context)}/${name}`;
}
