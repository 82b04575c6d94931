/*
 * The classic builder can use every image in the host's Engine, also those that hold the code and settings of other apps.
 * It even finds an image by the first characters of its id.
 */
import { imageNamed, namesIn, parseDockerfile, UNKNOWN } from '../../../../src/deploys/builds/dockerfile.ts';
import { BUILDER_SETTING } from '../../../../src/deploys/builds/builder-wish.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AppId } from '../../../../src/ids.ts';
import { plainLine } from '../../../../src/lib/text/plain-text.ts';
import { nullIfNotFound } from '../../../lib/docker/engine.ts';
import { buildImageName, type BuildEngine } from '../sandbox/build-engine.ts';
import { idOf } from './base-images.ts';

type ReferenceJob = {
  readonly engine: BuildEngine;
  readonly app: AppId;
  /** The Dockerfile. */
  readonly text: string;
  readonly args: Readonly<Record<string, string>>;
  readonly arch: string;
  readonly hide: (text: string) => string;
};

const APP_REPOSITORIES = ['build', 'slug', 'image', 'layer', 'lent', 'discarded'].map(
  (kind) => `kith/${kind}:`,
);
const HUB_PREFIXES = ['', 'docker.io/', 'index.docker.io/'];
const ID = /^(?:sha256:)?([0-9a-f]+)$/;
/** Docker shows this much of an id. Less can be guessed. */
const ID_CHARS_MIN = 12;

/** Whether Kith gives this name to the image of an app. */
export function isOfApps(name: string): boolean {
  return APP_REPOSITORIES.some((start) => name.startsWith(start));
}

/** @throws PlatformError `build_failed` if the Dockerfile, or ONBUILD in a base on this host, names another app's image */
export async function checkReferences(job: ReferenceJob): Promise<void> {
  const { docker } = job.engine;
  const read = (text: string): readonly string[] =>
    namesIn(parseDockerfile(text), job.args, job.arch).references;
  // The classic builder has no heredocs, and takes their lines for instructions.
  const references = read(job.text.replaceAll('<<', ''));
  const triggers: string[] = [];
  for (const reference of references) {
    const name = ID.test(reference) ? reference : imageNamed(reference)?.text;
    const base = name === undefined ? null : await docker.getImage(name).inspect().catch(nullIfNotFound);
    triggers.push(...((base?.Config.OnBuild ?? []) as readonly string[]));
  }
  // Docker reads each trigger alone, so one cannot continue into the next.
  for (const reference of [...references, ...triggers.flatMap(read)]) {
    if (!(await mayBeForeign(job, reference))) continue;
    const shown = plainLine(job.hide(reference).replaceAll(UNKNOWN, '...'), 200);
    throw new PlatformError('build_failed', `the Dockerfile's image "${shown}" may belong to another app`, {
      hint: `Write out the name of a registry's image, or keep this build apart: kith config:set ${BUILDER_SETTING}=buildkit -a APP`,
    });
  }
}

async function mayBeForeign(
  { engine: { docker, owner }, app }: ReferenceJob,
  reference: string,
): Promise<boolean> {
  const [start = '', unknown] = reference.split(UNKNOWN);
  if (unknown !== undefined) {
    const names = HUB_PREFIXES.flatMap((hub) => APP_REPOSITORIES.map((each) => hub + each));
    const fits = (name: string): boolean => name.startsWith(start) || start.startsWith(name);
    return [...names, 'sha256:'].some(fits) || ID.test(start);
  }
  const isForeign = (name: string): boolean => isOfApps(name) && !name.startsWith(buildImageName(owner, app));
  const id = ID.exec(reference)?.[1];
  if (id === undefined) return isForeign(imageNamed(reference)?.text ?? '');
  // Docker prefers a name, such as `db`, to an id.
  if (id.length < 64 && id === reference && (await idOf(docker, `${id}:latest`)) !== null) return false;
  const found = id.length < ID_CHARS_MIN ? null : await docker.getImage(id).inspect().catch(nullIfNotFound);
  // An image that is missing now may arrive during the build.
  if (found === null) return true;
  return (found.RepoTags ?? []).length > 0 && found.RepoTags.every(isForeign);
}
