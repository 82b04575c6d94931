/*
 * The classic builder leaves an untagged image for each stage and each failed build, and Docker never removes those.
 * Tags record their app, so that they serve as a cache until its next successful build.
 */
import type Docker from 'dockerode';

const SHORT_ID_CHARS = 12;

/** Tags an intermediate image, unless it has a name from outside Kith's builds and so belongs to someone else. */
async function keepStep(docker: Docker, id: string, name: string): Promise<void> {
  const [repo = '', tag = ''] = name.split(':');
  try {
    const { RepoTags, RepoDigests } = await docker.getImage(id).inspect();
    const names = [...(RepoTags ?? []), ...(RepoDigests ?? [])];
    if (names.every((each) => each.split(/[:@]/)[0] === repo)) await docker.getImage(id).tag({ repo, tag });
  } catch {
    // The Engine is unreachable, which the build reports.
    return;
  }
}

/** @param name the name of the app's image */
export async function keepSteps(docker: Docker, ids: readonly string[], name: string): Promise<void> {
  for (const id of ids) await keepStep(docker, id, stepName(name, id));
}

/** Removes the app's other steps. Docker keeps those that a container or another image still uses. */
export async function keepOnlySteps(docker: Docker, ids: readonly string[], name: string): Promise<void> {
  await keepSteps(docker, ids, name);
  const kept = ids.map((id) => stepName(name, id));
  const images = await docker.listImages({ filters: { reference: [`${name}.*`] } }).catch(() => []);
  for (const tag of images.flatMap(({ RepoTags }) => RepoTags ?? []))
    if (tag.startsWith(`${name}.`) && !kept.includes(tag)) await removeUnlessUsed(docker, tag);
}

export async function removeUnlessUsed(docker: Docker, image: string): Promise<void> {
  await docker
    .getImage(image)
    .remove()
    .catch(() => undefined);
}

export function stepName(name: string, id: string): string {
  return `${name}.${id.replace('sha256:', '').slice(0, SHORT_ID_CHARS)}`;
}
