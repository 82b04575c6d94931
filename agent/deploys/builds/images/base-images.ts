/*
 * Kith pulls base images before the build, each with only the login for its registry. No builder ever gets a login.
 *
 * Every build can use an image that has a name in the Engine. So an image that was pulled with a personal login loses
 * its name after the build. A second tag records that duty, in case the agent is killed.
 */
import { hash } from 'node:crypto';
import type Docker from 'dockerode';
import type { BaseImage } from '../../../../src/deploys/builds/dockerfile.ts';
import { DOCKER_HUB } from '../../../../src/lib/names/image-name.ts';
import { followAnswer } from '../../../lib/docker/docker.ts';
import { nullIfRefused, reasonOf } from '../../../lib/docker/engine.ts';
import { removeUnlessUsed } from './cached-steps.ts';

export type BaseLogin = { readonly username: string; readonly password: string; readonly isShared: boolean };

export type BaseJob = {
  /** The login that the build's user may use for a registry. */
  readonly loginFor: (host: string) => BaseLogin | null;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
};

const LENT = 'kith/lent';
/** A build that stays silent is stopped. */
export const PROGRESS_MS = 30_000;

/** A failure is only printed, because the image may belong to a stage that the build skips. */
export async function pullBase(
  docker: Docker,
  { name, platform }: BaseImage,
  { loginFor, print, signal }: BaseJob,
): Promise<void> {
  const login = loginFor(name.host);
  const serveraddress = name.host === DOCKER_HUB ? 'https://index.docker.io/v1/' : name.host;
  print(`       Pulling ${name.text}${login === null ? '' : ` as ${login.username}`}`);
  using _ = setInterval(() => print('       Still pulling...'), PROGRESS_MS);
  try {
    await followAnswer(
      await docker.pull(name.text, {
        abortSignal: signal,
        ...(platform !== null && { platform }),
        ...(login !== null && {
          authconfig: { username: login.username, password: login.password, serveraddress },
        }),
      }),
    );
  } catch (error) {
    signal.throwIfAborted();
    print(` !     Cannot pull ${name.text}: ${reasonOf(error).trim()}`);
    if (login === null && /denied|unauthorized|credentials/i.test(reasonOf(error)))
      print(` !     If it is private, add a login: kith registries:add ${name.host} --username NAME`);
  }
}

/** Pulls the images that the host's Engine lacks. Returns the ids of those that `hideLentImages` will hide. */
export async function provideBases(
  docker: Docker,
  owner: string,
  bases: readonly BaseImage[],
  job: BaseJob,
): Promise<readonly string[]> {
  const lent: string[] = [];
  for (const base of bases) {
    const { text, host } = base.name;
    if ((await idOf(docker, text)) !== null) continue;
    await pullBase(docker, base, job);
    const id = await idOf(docker, text);
    if (id === null || job.loginFor(host)?.isShared !== false) continue;
    await docker.getImage(id).tag({ repo: LENT, tag: lentTag(owner, text) });
    lent.push(id);
  }
  return lent;
}

export async function hideLentImages(docker: Docker, owner: string): Promise<void> {
  for (const { Id } of await docker.listImages({ filters: { reference: [`${LENT}:${owner}.*`] } })) {
    const found = await docker.getImage(Id).inspect().catch(nullIfRefused);
    // No build can use an image that the Engine cannot read.
    if (found === null) continue;
    const { RepoTags, RepoDigests } = found;
    const marks = RepoTags.filter((tag) => tag.startsWith(`${LENT}:${owner}.`));
    const names = [...RepoTags, ...RepoDigests].filter((name) =>
      marks.includes(`${LENT}:${lentTag(owner, name)}`),
    );
    for (const name of [...names, ...marks]) await removeUnlessUsed(docker, name);
  }
}

/** Null if the Engine lacks the image, or cannot read it. */
export async function idOf(docker: Docker, name: string): Promise<string | null> {
  return (await docker.getImage(name).inspect().catch(nullIfRefused))?.Id ?? null;
}

function lentTag(owner: string, name: string): string {
  return `${owner}.${hash('sha256', name).slice(0, 16)}`;
}
