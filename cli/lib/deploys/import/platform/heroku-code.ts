import { bundledName } from '../bundled-name.ts';
import type { OpenBytes, SourceApp, SourceCode } from '../source.ts';
import { downloadSigned, gitCode, type SignedUrl } from './downloads.ts';
import { HEROKU_API } from './heroku-login.ts';
import type { PlatformApi } from './platform-api.ts';
import { isWithheld, type PlatformApp } from './read-app.ts';
import * as shape from './resources.ts';

type Origin = { readonly app: shape.App; readonly build: shape.Build };

/** The schema omits this order, but Heroku's own `builds` plugin uses it. */
const BUILDS = { range: 'created_at ..; order=desc, max=1000', limit: 1_000 };
/** Cloud Native Buildpacks for a language, and their parts, such as `heroku/nodejs-engine`. */
const CLOUD_NATIVE = /^heroku\/(nodejs|python|go|ruby|php|dotnet|gradle|maven|sbt)(?:-|$)/;
const CLASSIC_NAMES: Readonly<Record<string, string>> = { maven: 'java', sbt: 'scala' };

export async function herokuCode(
  api: PlatformApi,
  read: PlatformApp,
): Promise<Pick<SourceApp, 'code' | 'buildpacks'>> {
  const image = await runningImage(api, read);
  const origin = await findBuild(api, read, image);
  const commit = read.slug?.commit ?? image?.commit ?? origin?.build.source_blob.version;
  return { code: formsOf(api, read, origin, commit), buildpacks: buildpacksOf(read, origin, image) };
}

/** Source code comes first: Heroku's slugs are linked against Ubuntu's libraries, and only for x86-64. */
function formsOf(
  api: PlatformApi,
  { app, slug }: PlatformApp,
  origin: Origin | null,
  commit: string | null | undefined,
): readonly SourceCode[] {
  const signed =
    (locate: () => Promise<SignedUrl>): OpenBytes =>
    () =>
      Promise.resolve(downloadSigned(locate, api.world));
  const { base } = api.access.endpoint;
  const gitUrl = `${base === HEROKU_API ? 'https://git.heroku.com' : base}/${(origin?.app ?? app).name}.git`;
  const code = [...gitCode(api, gitUrl, commit)];
  if (origin !== null && isExact(origin.build)) {
    const path = `/apps/${origin.app.id}/builds/${origin.build.id}`;
    const open = signed(async () => (await api.get(path, shape.build)).source_blob);
    code.push({ kind: 'source', version: commit ?? origin.build.id, open });
  }
  if (slug !== null) {
    const open = signed(async () => {
      const { blob, checksum } = await api.get(`/apps/${app.id}/slugs/${slug.id}`, shape.slug);
      return { url: blob.url, checksum };
    });
    code.push({
      kind: 'slug',
      version: slug.id,
      open,
      processTypes: slug.process_types,
      commit: slug.commit ?? null,
    });
  }
  return code;
}

/** A build may name any URL. The archive of a branch would give today's code, which may never have run. */
function isExact({ source_blob: { url, checksum } }: shape.Build): boolean {
  return checksum?.startsWith('SHA256:') === true || /[0-9a-f]{40}|signature=|refs\/tags\//i.test(url ?? '');
}

/** Without buildpacks, Kith would build a Dockerfile that Heroku ignored. */
function buildpacksOf(
  { app, common }: PlatformApp,
  origin: Origin | null,
  image: shape.Image | null,
): readonly string[] {
  if (app.stack.name === 'container') return [];
  if (app.generation === 'fir') {
    const languages = (image?.buildpacks ?? []).flatMap(({ id }) => CLOUD_NATIVE.exec(id ?? '')?.[1] ?? []);
    return [...new Set(languages)].map((name) => `heroku/${CLASSIC_NAMES[name] ?? name}`);
  }
  // An app that only receives promotions has no buildpacks, or outdated ones.
  const used = origin?.build.buildpacks?.map(({ url }) => url) ?? [];
  const isBuiltHere = origin?.app.id === app.id && common.buildpacks.length > 0;
  return (isBuiltHere || used.length === 0 ? common.buildpacks : used).map(bundledName);
}

async function runningImage(api: PlatformApi, { app, releases }: PlatformApp): Promise<shape.Image | null> {
  const release = releases.find(({ current }) => current);
  const id = release?.oci_image?.id ?? release?.artifacts?.find(({ type }) => type === 'oci-image')?.id;
  if (id == null) return null;
  const images = await api.get(`/apps/${app.id}/oci-images/${id}`, shape.image.array()).catch(noneIfWithheld);
  return images[0] ?? null;
}

/** A promoted slug or image was built by another app of the pipeline. */
async function findBuild(
  api: PlatformApi,
  { app, slug, releases, common }: PlatformApp,
  image: shape.Image | null,
): Promise<Origin | null> {
  const deploy = runningDeploy(releases);
  const isOrigin = (build: shape.Build): boolean => {
    if (slug !== null) return build.slug?.id === slug.id;
    if (build.release == null) return false;
    return build.release.id === deploy?.id || (!!image?.commit && build.source_blob.version === image.commit);
  };
  const buildOf = async (id: string): Promise<shape.Build | undefined> =>
    (await api.get(`/apps/${id}/builds`, shape.build.array(), BUILDS).catch(noneIfWithheld)).find(isOrigin);
  const own = await buildOf(app.id);
  if (own !== undefined) return { app, build: own };
  if ((slug ?? image) === null || common.pipeline === null) return null;
  const { pipeline } = await api.get(`/apps/${app.id}/pipeline-couplings`, shape.coupling);
  const others = await api
    .get(`/pipelines/${pipeline.id}/pipeline-couplings`, shape.coupling.array())
    .catch(noneIfWithheld);
  for (const other of others.filter((each) => each.stage !== 'review' && each.app.id !== app.id)) {
    const build = await buildOf(other.app.id);
    if (build !== undefined) return { app: await api.get(`/apps/${other.app.id}`, shape.app), build };
  }
  return null;
}

/** Releases of images have no slug that links them to a build. @param releases newest first */
export function runningDeploy(releases: readonly shape.Release[]): shape.Release | null {
  let newest = releases.find(({ current }) => current)?.version ?? 0;
  for (const release of releases) {
    if (release.version > newest || release.status === 'failed') continue;
    if (/^(Deploy|Promote)/.test(release.description)) return release;
    newest = Number(/^Rollback to v(\d+)/.exec(release.description)?.[1] ?? newest);
  }
  return null;
}

function noneIfWithheld(error: unknown): never[] {
  if (isWithheld(error)) return [];
  throw error;
}
