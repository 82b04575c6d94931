import type { Layout } from '../../../ledger/apps/layout.ts';
import { inFolder, parentOf, resolvePath } from './paths.ts';
import type { SourceTree } from './source-tree.ts';
import type { Surroundings } from './surroundings.ts';

export type DockerContext = {
  readonly folder: string;
  /** What the Dockerfile takes from the repository. These may be patterns. */
  readonly copied: readonly string[];
};

/**
 * Chooses between the repository's root, a workspace's root and the usual context: the one that has most of the files
 * that the Dockerfile copies.
 */
export async function dockerContext(
  tree: SourceTree,
  { context, folder: own }: Layout,
  { workspaces }: Surroundings,
  { dockerfile, usual }: { readonly dockerfile: string; readonly usual: string },
): Promise<DockerContext> {
  const text = (await tree.read(dockerfile))
    .replaceAll(/^[ \t]*#.*\r?\n/gm, '')
    .replaceAll(/\\[ \t]*\r?\n/g, ' ');
  const sources = text
    .split('\n')
    .flatMap(sourcesOf)
    .flatMap((source) => resolvePath('', source) ?? []);
  const score = (folder: string): number =>
    sources.filter(
      (source) => fixedPart(source) !== '' && tree.entries.has(inFolder(folder, fixedPart(source))),
    ).length;
  // `COPY . .` fits anywhere, but the packages of a workspace need its root.
  const hasFilter = /\bturbo\S{0,100} prune|--filter|--workspace|\byarn workspace/.test(text);
  const roots = workspaces.filter(({ packages }) => hasFilter || packages.length > 0).map(({ root }) => root);
  const [best = usual] = [...roots, usual, ...workspaces.map(({ root }) => root), ''].toSorted(
    (a, b) => score(b) - score(a),
  );
  const folder = context === null ? best : context === 'root' ? '' : (own ?? '');
  return {
    folder,
    copied: sources.map(
      (source) => resolvePath(folder, source.includes('$') ? fixedPart(source) : source) ?? '',
    ),
  };
}

function sourcesOf(line: string): readonly string[] {
  const [verb = '', ...words] =
    line.match(/"[^"]*"|[^\s"]+/g)?.filter((word) => !/^[[\],]$/.test(word)) ?? [];
  if (/^RUN$/i.test(verb)) {
    const binds = words.filter((word) => word.startsWith('--mount=') && !/from=|type=(?!bind)/.test(word));
    return binds.map((word) => /\b(?:source|src)=([^,]+)/.exec(word)?.[1] ?? '.');
  }
  if (!/^(?:COPY|ADD)$/i.test(verb) || words.some((word) => word.startsWith('--from='))) return [];
  return words
    .slice(0, -1)
    .filter((word) => !/^(?:--|<<)|:\/\//.test(word))
    .map((word) => word.replaceAll('"', ''));
}

/** The folder before the first wildcard or variable, if there is one. */
function fixedPart(source: string): string {
  const at = source.search(/[*?[$]/);
  return at < 0 ? source : parentOf(source.slice(0, at));
}
