import { join, posix } from 'node:path';
import { mustHaveLayout } from '../../../../src/deploys/builds/layout/app-folders.ts';
import { dockerContext } from '../../../../src/deploys/builds/layout/docker-context.ts';
import { below, isWithin, resolvePath } from '../../../../src/deploys/builds/layout/paths.ts';
import { findSurroundings } from '../../../../src/deploys/builds/layout/surroundings.ts';
import type { Layout } from '../../../../src/ledger/apps/layout.ts';
import type { BuildEngine } from '../sandbox/build-engine.ts';
import { PLAIN_PLAN, planByHerokuYaml, planImage, type ImagePlan } from '../images/image-plan.ts';
import { diskTree } from './disk-tree.ts';
import { replaceFile } from './open-source.ts';

/** The name of a Dockerfile that was copied into its context. */
const COPY = '.kith.Dockerfile';

/** Like `planImage`, for an app anywhere in the repository. The plan's context is relative to `root`. */
export async function placeImage(
  root: string,
  layout: Layout | null,
  engine: BuildEngine | null,
  print: (line: string) => void,
): Promise<ImagePlan | null> {
  if (layout === null || (layout.folder ?? layout.dockerfile ?? layout.context) === null)
    return await planImage(root, engine, print);
  const own = layout.folder ?? '';
  const appDir = join(root, own);
  const plan =
    layout.dockerfile === null
      ? await planImage(appDir, engine, print)
      : { ...((await planByHerokuYaml(appDir)) ?? PLAIN_PLAN), contextDir: '.' };
  if (plan === null) return null;
  const tree = await diskTree(root);
  const usual = resolvePath(own, plan.contextDir) ?? own;
  const dockerfile = layout.dockerfile ?? posix.join(usual, plan.dockerfile);
  mustHaveLayout(tree, { ...layout, dockerfile, procfile: null });
  const { folder } = await dockerContext(tree, layout, await findSurroundings(tree, own), {
    dockerfile,
    usual,
  });
  print(`       The build context is ${folder || "the repository's root"}`);
  // As with BuildKit, a Dockerfile can have its own list.
  const ignores = `${dockerfile}.dockerignore`;
  if (tree.entries.get(ignores) === 'file')
    await replaceFile(join(root, folder, '.dockerignore'), await tree.read(ignores));
  if (isWithin(folder, dockerfile))
    return { ...plan, contextDir: folder, dockerfile: below(folder, dockerfile) };
  await replaceFile(join(root, folder, COPY), await tree.read(dockerfile));
  return { ...plan, contextDir: folder, dockerfile: COPY };
}
