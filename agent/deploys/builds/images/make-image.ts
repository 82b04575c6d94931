import { readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import type { ImageInspectInfo } from 'dockerode';
import { configArgs, describeKeptArgs, hideArgs } from '../../../../src/deploys/builds/build-args.ts';
import { namesIn, parseDockerfile } from '../../../../src/deploys/builds/dockerfile.ts';
import { PLAIN_SYNTAX, readDockerfileNeeds } from '../../../../src/deploys/builds/dockerfile-needs.ts';
import { describeProcessTypes, processTypes } from '../../../../src/deploys/builds/process-types.ts';
import type { Commands } from '../../../../src/deploys/builds/procfile.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AppId } from '../../../../src/ids.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { builtImageTimes, nextImageTimes } from '../../../../src/ledger/releases/file-times.ts';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import type { Blobs } from '../../../../src/interfaces/blobs.ts';
import { exposedBy, webPortOf } from '../../../../src/dynos/containers/image-defaults.ts';
import { DYNO_UID, isRootUser } from '../../../../src/dynos/containers/users.ts';
import { CONTAINER_STACK } from '../../../../src/stacks.ts';
import { imageChecks } from '../../../../src/dynos/health/image-checks.ts';
import { nodeArch } from '../../../../src/lib/images/manifest.ts';
import type { BuildRequest } from '../../../../src/interfaces/builds.ts';
import { IMAGE_MARKS } from '../../../../src/previous-release.ts';
import { readAppFile } from '../app-tree.ts';
import { buildContext } from './build-context.ts';
import { buildImageName, type BuildEngine } from '../sandbox/build-engine.ts';
import { buildImage, type BuiltImage, type ImageJob } from './build-image.ts';
import { checkReferences, isOfApps } from './check-references.ts';
import { discardDamagedCache, type Attempt } from './damaged-cache.ts';
import { storeImage } from './image-blobs.ts';
import type { ImagePlan } from './image-plan.ts';
import type { ImageChoices } from './image-choices.ts';
import { idOf } from './base-images.ts';
import { openBuilder, type ImageBuilder } from './open-builder.ts';
import { prepareBases } from './prepare-bases.ts';
import { keepOnlySteps, removeUnlessUsed } from './cached-steps.ts';
import { removeCache } from './engine-caches.ts';
import { reasonOf } from '../../../lib/docker/engine.ts';
import { mountRecordPath, withCacheMounts } from './with-cache-mounts.ts';

export type MakeImageJob = ImageChoices & {
  readonly engine: BuildEngine | null;
  readonly plan: ImagePlan;
  readonly request: BuildRequest;
  /** The app's source. */
  readonly appDir: string;
  readonly workDir: string;
  readonly procfile: Commands | null;
  readonly env: Readonly<Record<string, string>>;
  readonly blobs: Pick<Blobs, 'has' | 'write'>;
  /** The file that maps layer hashes to blobs. */
  readonly recordPath: string;
  readonly history: Pick<App, 'recent' | 'createdAt'>;
  readonly isStrict: boolean;
  /** For a variant, the time of the first build's context. */
  readonly repeatedMs?: number | undefined;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
};

/** The `buildpack` of a slug that Kith built from a Dockerfile. */
const BY_DOCKERFILE = 'Dockerfile';
/** Docker and the steps report a full disk only in words. */
const NO_SPACE = /no space left/i;

/** Builds the app's Dockerfile and saves the image in the blob store. */
export async function makeImage(job: MakeImageJob): Promise<SlugRef> {
  const engine = mustHaveEngine(job.engine);
  let wasFull = false;
  const print = (line: string): void => {
    wasFull ||= NO_SPACE.test(line);
    job.print(line);
  };
  const attempt: Attempt = { bases: [], isBuilt: false };
  try {
    return await buildAndStore({ ...job, print }, engine, attempt).catch(async (cause: unknown) => {
      const mayHelp = !wasFull && !job.signal.aborted;
      if (
        !mayHelp ||
        !(await discardDamagedCache(engine, job.request.app, attempt, cause).catch(() => false))
      )
        throw cause;
      print(` !     An image in Docker's build cache is damaged, so Kith builds again without that cache`);
      return await buildAndStore({ ...job, print, isAfresh: true }, engine, attempt);
    });
  } catch (cause) {
    if (!wasFull && !NO_SPACE.test(reasonOf(cause))) throw cause;
    // The cache would keep the disk full for dynos and later builds, and its mounts may hold half-written files.
    await removeCache(engine, job.request.app);
    await rm(mountRecordPath(dirname(job.recordPath), job.request.app), { force: true });
    throw new PlatformError('disk_full', `the build ran out of disk space: ${reasonOf(cause)}`, {
      hint: 'Free some space on this host (see `docker system df`), or push to another peer',
      cause,
    });
  }
}

async function buildAndStore(
  job: MakeImageJob & Pick<ImageJob, 'isAfresh'>,
  engine: BuildEngine,
  attempt: Attempt,
): Promise<SlugRef> {
  const { plan, request, appDir, print, signal } = job;
  const context = join(appDir, plan.contextDir);
  if (!(await realpath(join(context, plan.dockerfile))).startsWith(`${await realpath(appDir)}/`))
    throw new PlatformError('build_failed', "the Dockerfile's path has a link that leads out of the app");
  const text = (await readAppFile(context, plan.dockerfile)) ?? '';
  const file = parseDockerfile(text);
  const needs = readDockerfileNeeds(file);
  const passed = configArgs(file, plan.args, job.config, job.isStrict);
  const args = { ...plan.args, ...passed.args };
  const { Arch: arch } = await engine.docker.version();
  const { bases, ports } = namesIn(file, args, arch);
  attempt.bases = bases.map(({ name }) => name.text).filter((name) => !isOfApps(name));
  const app = request.app;
  const hide = hideArgs(passed.args);
  const printHidden = (line: string): void => print(hide(line));
  const common = { ...job, engine, app, plan: { ...plan, args }, hide, print: printHidden };
  await using builder = await openBuilder(common, needs);
  const used = builder.tag === 'classic' ? 'classic builder' : 'BuildKit';
  print(`-----> Building ${join(plan.contextDir, plan.dockerfile)} with Docker's ${used}`);
  for (const line of passed.lines) print(line);
  // In the host's Engine, another app's Dockerfile could start from these steps, whose history has the values.
  const isPrivate = builder.tag !== 'confined' && Object.keys(passed.args).length > 0;
  await using duties = new AsyncDisposableStack();
  if (isPrivate) duties.defer(() => removeSteps(engine, app));
  duties.use(await prepareBases(common, builder, bases, file.syntax));
  if (builder.tag === 'confined') await dropMissingSyntax(builder, file.syntax, context, job);
  else await checkReferences({ ...common, text, args, arch });
  const ownList = job.builder === 'buildkit' ? `${plan.dockerfile}.dockerignore` : null;
  const times = nextImageTimes(job.history, Date.now());
  const hasMounts = file.instructions.some(({ flags }) => /\btype=["']?cache\b/i.test(flags.join(' ')));
  const timeMs = variantTime(job, hasMounts) ?? times.givenMs;
  const pack = (): Promise<Readable> => buildContext(context, plan.dockerfile, timeMs, ownList);
  const build = async (mountNamespace: string): Promise<BuiltImage> =>
    await buildImage({ ...common, builder, context: await pack(), mountNamespace, needs, isPrivate });
  const { name, info } = await (hasMounts ? withCacheMounts(common, await pack(), build) : build(app));
  attempt.isBuilt = true;
  print('-----> Build succeeded!');
  const types = processTypes(commandsOf(plan, job.procfile), commandOfImage(info, plan.main));
  print('-----> Discovering process types');
  for (const line of describeProcessTypes(types, BY_DOCKERFILE)) print(line);
  const port = 'web' in types.all ? choosePort(job, webPortOf(info.Config, ports)) : {};
  for (const line of describeDeniedRoot(types.all, info.Config.User, job.containers)) print(line);
  for (const line of describeKeptArgs([info.Config.Env, info.Config.Labels], passed.args)) print(line);
  print('');
  print('-----> Storing the image...');
  const { config, layers, warnings } = await storeImage(
    builder.docker.getImage(name),
    job.blobs,
    job.recordPath,
    signal,
    print,
    passed.args,
  );
  for (const warning of warnings) print(` !     ${warning}`);
  const bytes = layers.reduce((sum, layer) => sum + layer.bytes, config.bytes);
  print(`       Done: ${(bytes / 1024 ** 2).toFixed(1)}M in ${layers.length} layers`);
  return {
    ...config,
    arch: nodeArch(info.Architecture),
    stack: CONTAINER_STACK,
    processTypes: types.all,
    commit: request.version,
    buildpack: BY_DOCKERFILE,
    layers,
    format: 'image',
    fileTimes: builtImageTimes(job.history, config.id, times, Date.now()),
    ...exposedBy(info.Config),
    ...port,
    ...IMAGE_MARKS,
    ...(job.usesExposedPort && { isForDocker: true }),
    ...imageChecks(info.Config, Object.keys(types.all)),
    source: request.bundle,
  };
}

async function removeSteps({ docker, owner }: BuildEngine, app: AppId): Promise<void> {
  const name = buildImageName(owner, app);
  await removeUnlessUsed(docker, name);
  await keepOnlySteps(docker, [], name);
}

/** A variant repeats the first build's time, unless a cache mount on this host may hold newer outputs of older code. */
function variantTime({ repeatedMs }: MakeImageJob, hasMounts: boolean): number | null {
  if (repeatedMs === undefined) return null;
  return hasMounts ? Math.max(repeatedMs, Date.now()) : repeatedMs;
}

/** Many Dockerfiles name Docker's usual parser without needing it, so they also build without Docker Hub. */
async function dropMissingSyntax(
  { docker }: ImageBuilder,
  syntax: string | null,
  context: string,
  { plan, print }: MakeImageJob,
): Promise<void> {
  if (syntax === null || !PLAIN_SYNTAX.test(syntax) || (await idOf(docker, syntax)) !== null) return;
  print(` !     Using the Engine's own Dockerfile syntax instead of ${syntax}`);
  const path = join(context, plan.dockerfile);
  await writeFile(path, (await readFile(path, 'latin1')).replace(/#\s*syntax\s*=.*\r?\n/i, ''), 'latin1');
}

function choosePort(
  { usesExposedPort, ownPort, print }: MakeImageJob,
  webPort: number | null,
): Pick<SlugRef, 'webPort'> {
  if (webPort === null) return {};
  const command = (port: number | string): string => `kith ps:set web port=${port} -a APP`;
  if (ownPort === null && usesExposedPort)
    print(`       Requests go to the image's port ${webPort}. To choose another: ${command('PORT')}`);
  else if (ownPort !== webPort)
    print(
      `       web must listen on ${ownPort ?? '$PORT'}. To use the image's port instead: ${command(webPort)}`,
    );
  return usesExposedPort ? { webPort } : {};
}

/** Without this, the first sign of the replaced user is the app's own "Permission denied". */
export function describeDeniedRoot(
  types: Commands,
  imageUser: string | undefined,
  containers: ReadonlyMap<
    string,
    { readonly mayBeRoot: boolean; readonly settings: { readonly user?: string } }
  >,
): readonly string[] {
  return Object.keys(types).flatMap((type) => {
    const own = containers.get(type);
    // The release command inherits another type's settings.
    if (type === 'release' || own?.mayBeRoot === true) return [];
    if (!isRootUser(own?.settings.user ?? imageUser ?? '')) return [];
    return [
      `       ${type} runs as user ${DYNO_UID} instead of root. If it must write to the image's folders, an admin can run: kith ps:set ${type} root=true -a APP`,
    ];
  });
}

function mustHaveEngine(engine: BuildEngine | null): BuildEngine {
  if (engine !== null) return engine;
  throw new PlatformError(
    'build_failed',
    'this app is built from a Dockerfile, but this peer has no Docker Engine',
    {
      hint: 'Push to a peer whose runtime is docker (see `kith peers`), or set a buildpack: kith buildpacks:set NAME -a APP',
    },
  );
}

/** Uses `run` from heroku.yml or else the Procfile, and adds the release command from heroku.yml. */
function commandsOf({ run, release }: ImagePlan, procfile: Commands | null): Commands | null {
  const given = run ?? procfile;
  return release === null ? given : { ...given, release };
}

/**
 * The image's default command. Docker reports unset fields as null or omits them.
 * @param type the process type that runs the command, or null for none
 */
export function commandOfImage(
  { Config: { Cmd, Entrypoint } }: Pick<ImageInspectInfo, 'Config'>,
  type: string | null,
): Commands {
  const words: readonly string[] = Cmd ?? [];
  if (type === null || (words.length === 0 && (Entrypoint ?? []).length === 0)) return {};
  return { [type]: JSON.stringify(words) };
}
