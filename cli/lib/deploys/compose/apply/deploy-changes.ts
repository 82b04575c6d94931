import type { ImageCheckResource } from '../../../../../src/api/deploys/image.ts';
import { describeSkipped, skippedImages } from '../../updates/due-images.ts';
import { checkUpdates } from '../../updates/points.ts';
import { hash } from 'node:crypto';
import { join } from 'node:path/posix';
import { createGzip } from 'node:zlib';
import { parseDockerignore } from '../../../../../src/deploys/builds/dockerignore.ts';
import { commandOfWords, isSealed } from '../../../../../src/lib/settings/sealed-words.ts';
import { deployImage } from '../../push/deploy-image.ts';
import { deploySource } from '../../push/deploy-source.ts';
import { uploadSource } from '../../push/upload-source.ts';
import { newestReleases } from '../../releases.ts';
import type { BuildSource, ServicePlan } from '../plan/plan-types.ts';
import { changeIf, readLive, type Change, type Comparison } from './change.ts';
import { digestEntries, listFolder, textEntry, withArchive, type Entry } from './folder-archive.ts';
import { hostOf } from './hosts.ts';
import { unlistedVolumes } from './image-volumes.ts';
import { shownUrl } from '../../../../../src/lib/names/secret-url.ts';
import type { GitSource } from '../plan/git-source.ts';
import { withGitContext } from './git-context.ts';
import { wantsDevices } from '../plan/devices.ts';
import { CliError } from '../../../line/cli-error.ts';
import { shownPath } from '../../../portable-path.ts';

const CONTEXT_MIB_MAX = 1_024;
const DOCKERFILE = 'context/.kith.Dockerfile';

/** A first deploy starts no dyno, because size and devices can be set only afterwards. */
export function deployChanges(comparison: Comparison): Promise<readonly Change[]> {
  const { source } = comparison.service;
  if (source.tag === 'built') return keepBuild(comparison, source.isOutdated);
  if (source.tag === 'git') return gitChanges(comparison, source);
  return source.tag === 'build'
    ? buildChanges(comparison, source)
    : imageChanges(comparison, source.image, source.pullsAlways);
}

/** Changes nothing, or refuses the run. */
async function keepBuild(comparison: Comparison, isOutdated: boolean): Promise<readonly Change[]> {
  const { service, formation, options, context } = comparison;
  const isBuilt = comparison.image === null && formation.some(({ type }) => type === service.type);
  if (!isBuilt || (isOutdated && options.keepsImages !== true))
    throw new CliError(
      `The service ${service.service} needs a new build, and Kith does not keep its build context. Nothing was changed`,
      {
        hint: "Run `kith compose:up` in the project's folder, or upload that folder. Or leave the service's build settings, command and web port as they were",
      },
    );
  const builds = (await readLive(comparison, `${comparison.path}/builds`)) ?? [];
  if (builds.toSorted((a, b) => a.created_at.localeCompare(b.created_at)).at(-1)?.status === 'failed')
    context.screen.warn(`The last build of ${service.app} failed, so it keeps an earlier one`);
  return [];
}

async function imageChanges(
  comparison: Comparison,
  planned: string,
  pullsAlways: boolean,
): Promise<readonly Change[]> {
  const {
    context,
    path,
    options,
    marker,
    service: { type, command, mayBeRoot },
  } = comparison;
  const live = comparison.image;
  if (live !== null && options.keepsImages === true) return dropHeldImage(comparison);
  const isUsersChoice =
    options.catalogue !== undefined && live !== null && !marker.images.includes(live.image);
  const image = isUsersChoice ? live.image : planned;
  const text = command && commandOfWords(command);
  const deploy = (): Promise<unknown> =>
    deployImage(context, path, {
      image,
      process_types: { [type]: command === null || isSealed(command) ? text : [...command] },
      quantity: 0,
      ...(!mayBeRoot && { root: false }),
      other_architectures: true,
      ...architectureOf(comparison),
    });
  const outdatesPlan = (): Promise<boolean> => hasNewVolumes(comparison);
  if (live?.image !== image || live.process_types[type] !== text)
    return [{ text: `deploy ${image}`, replacesImage: live !== null, apply: deploy, outdatesPlan }];
  if (options.pulls !== true && !pullsAlways) return dropHeldImage(comparison);
  const drop = await dropHeldImage(comparison);
  const latest = await checkTag(comparison, live.app.id);
  const isWanted =
    latest?.status === 'available' ||
    (latest?.status === 'held' && (options.pullsHeld === true || drop.length > 0));
  if (latest?.status === 'held' && !isWanted)
    context.screen.warn(
      `The newest ${image} was rolled back. To try it again: kith deploy ${image} -a ${live.app.name}`,
    );
  return isWanted
    ? [{ text: `deploy a newer ${image}`, replacesImage: true, apply: deploy, outdatesPlan }]
    : drop;
}

/** The wanted image runs, but later releases would inherit another one that is held back. */
async function dropHeldImage({ context, path }: Comparison): Promise<readonly Change[]> {
  const [newest] = await newestReleases(context.api, path, 1);
  if (newest?.fallback?.state !== 'kept') return [];
  const serving = await context.api.get(`${path}/releases/current`);
  return changeIf(serving.slug?.id !== newest.slug?.id, `keep the image of ${serving.label}`, () =>
    context.api.post(`${path}/releases`, { slug: serving.slug?.id, description: serving.description }),
  );
}

/** Null if an update goes on without this service, whose tag is gone. */
async function checkTag(comparison: Comparison, app: string): Promise<ImageCheckResource | null> {
  const { context, options, path } = comparison;
  try {
    return await readLive(comparison, `/kith${path}/image/latest`);
  } catch (error) {
    if (options.pullsHeld !== true && options.catalogue === undefined) throw error;
    const skipped = await checkUpdates(context, app).then(skippedImages, () => []);
    const own = skipped.find((image) => image.app.id === app);
    if (own === undefined) throw error;
    context.screen.warn(describeSkipped(own));
    return null;
  }
}

async function hasNewVolumes(comparison: Comparison): Promise<boolean> {
  const { context, path, service, options } = comparison;
  if (options.catalogue !== undefined) return false;
  const image = await context.api.get(`/kith${path}/image`);
  const paths = unlistedVolumes(service, { ...comparison, image });
  if (paths.length > 0) context.screen.note(`As in Compose, ${paths.join(', ')} gets a volume`);
  return paths.length > 0;
}

/** The pull knows neither of a pin, which comes later, nor of the hosts of shared volumes. */
function architectureOf(comparison: Comparison): { readonly architecture?: 'arm64' | 'amd64' } {
  const { service, storage, peers } = comparison;
  if (service.peer === null && !wantsDevices(service) && storage.shares.length === 0) return {};
  return {
    architecture: peers.find(({ name }) => name === hostOf(comparison))?.arch === 'arm64' ? 'arm64' : 'amd64',
  };
}

async function buildChanges(comparison: Comparison, source: BuildSource): Promise<readonly Change[]> {
  const { service, isNew } = comparison;
  const entries = buildEntries(service, source);
  const versions = await digestEntries(entries);
  const [version] = versions;
  return changeIf(
    isNew || !(await runsVersion(comparison, ...versions)),
    `build ${shownPath(source.context)}`,
    () => build(comparison, entries, version),
  );
}

/** Like an image's tag, a branch is followed only with `--pull`. The version's first half stands for the settings. */
async function gitChanges(comparison: Comparison, source: GitSource): Promise<readonly Change[]> {
  const { service, isNew, options } = comparison;
  const url = shownUrl(source.url);
  const start = hash('sha256', JSON.stringify([{ ...source, url }, service.type, service.command])).slice(
    0,
    20,
  );
  const versionAt = (commit: string): string => start + commit.slice(0, 20);
  const wanted =
    options.pulls === true && !isNew ? await withGitContext(source, (_, commit) => versionAt(commit)) : start;
  return changeIf(isNew || !(await runsVersion(comparison, wanted)), `build ${url}`, () =>
    withGitContext(source, (local, commit) =>
      build(comparison, buildEntries(service, local), versionAt(commit)),
    ),
  );
}

async function build(
  { context, path }: Comparison,
  entries: readonly Entry[],
  version: string,
): Promise<void> {
  const url = await withArchive(entries, createGzip(), (file) => uploadSource(context, file));
  await deploySource(context, path, { url, version });
}

/** Whether any of the versions runs. Also takes the start of a version. */
async function runsVersion(
  { context: { api }, path }: Comparison,
  ...versions: readonly string[]
): Promise<boolean> {
  const [release] = await newestReleases(api, path, 1);
  const builds = await api.get(`${path}/builds`);
  return builds.some(
    ({ slug, source_blob }) =>
      slug !== null &&
      slug.id === release?.slug?.id &&
      versions.some((version) => source_blob.version?.startsWith(version) === true),
  );
}

/** The context goes into a subfolder, so that its own Procfile, heroku.yml and app.json have no effect. */
export function buildEntries({ type, command }: ServicePlan, source: BuildSource): readonly Entry[] {
  const ignores = parseDockerignore(source.dockerignore);
  const exceptions = [...source.dockerignore.matchAll(/^\s*!(?:\.?\/)?([^*?[\r\n]*)(\S*)/gm)];
  const mayHoldException = (name: string): boolean =>
    exceptions.some(
      ([, start = '', rest = '']) =>
        start.startsWith(`${name}/`) || (/\/|\*\*/.test(rest) && name.startsWith(start)),
    );
  const files = listFolder(source.context, {
    mibMax: CONTEXT_MIB_MAX,
    hint: 'List what the build does not need in .dockerignore',
    skips: (name) => name === '.dockerignore' || (ignores(name) && !mayHoldException(name)),
  }).filter(({ header }) => header.name !== '.' && !ignores(header.name));
  const manifest = {
    build: { docker: { [type]: DOCKERFILE }, config: source.args },
    ...(command !== null && { run: { [type]: commandOfWords(command) } }),
  };
  return [
    textEntry('heroku.yml', JSON.stringify(manifest)),
    textEntry('app.json', JSON.stringify({ formation: { [type]: { quantity: 0 } } })),
    textEntry(DOCKERFILE, source.dockerfile),
    ...files.map((entry) => ({
      ...entry,
      header: { ...entry.header, name: join('context', entry.header.name) },
    })),
  ];
}
