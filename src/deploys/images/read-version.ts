/*
 * An image inherits the labels and variables of its base, so "22.04" or NODE_VERSION may say nothing about the
 * program in it. A wrong version is worse than none, so each value must show that it belongs to this image.
 */
import type { ImageOrigin } from '../../ledger/images/image-types.ts';
import type { ImageName } from '../../lib/names/image-name.ts';
import type { ImageConfig, ImageManifest } from '../../lib/images/manifest.ts';

const OCI = 'org.opencontainers.image';
const SCHEMA = 'org.label-schema';
/** Each label of a version, with the labels that say whose version it is. */
const LABELS = {
  [`${OCI}.version`]: [`${OCI}.title`, `${OCI}.source`, `${OCI}.url`],
  [`${SCHEMA}.version`]: [`${SCHEMA}.name`, `${SCHEMA}.vcs-url`],
  version: ['name'],
};
const VARIABLE_PREFIXES = new Map([['postgres', 'pg']]);
const COMMON_WORDS = new Set(['app', 'base', 'core', 'docker', 'image', 'library', 'server', 'web']);
/** Leaves out a Debian package's epoch and build, as in `1:11.8.2+maria~ubu2404` and `17.2-1.pgdg120+1`. */
const VERSION = /^(?:\d:)?v?(\d{1,10}\.\d[\w.-]{0,40}?)(?:-\d+\.(?:pgdg|el)\d.*|[+~].*)?$/;
const UBUNTU_VERSION = /^\d\d\.(?:04|10)$/;
/** Reproducible builds claim a date such as 1970 or 1980. */
const REAL_DAY = /^20[1-9]\d-\d\d-\d\d/;

/** What an image says about the version of its program, and about the day on which it was built. */
export function readVersion(
  { repository }: Pick<ImageName, 'repository'>,
  image: ImageConfig,
  { annotations }: Pick<ImageManifest, 'annotations'>,
): Pick<ImageOrigin, 'version' | 'built'> {
  const variable = (name: string): string | undefined =>
    image.config.Env?.find((each) => each.startsWith(`${name}=`))?.slice(name.length + 1);
  const version = [
    variable(variableOf(repository)),
    ownLabel(repository, image, annotations?.[`${OCI}.version`]),
    ...['APP_VERSION', 'VERSION'].map((name) =>
      isSetByBase(image, name, variable(name)) ? undefined : variable(name),
    ),
  ]
    .map((each) => VERSION.exec(each ?? '')?.[1])
    .find((each) => each !== undefined);
  const built = REAL_DAY.exec(image.created ?? '')?.[0];
  return { ...(version !== undefined && { version }), ...(built !== undefined && { built }) };
}

/** `NEXTCLOUD_VERSION` for `library/nextcloud`, and `GOTIFY_VERSION` for `gotify/server`. */
function variableOf(repository: string): string {
  const name = repository.split('/').findLast((step) => !COMMON_WORDS.has(step)) ?? '';
  return `${(VARIABLE_PREFIXES.get(name) ?? name).replaceAll(/\W/g, '_').toUpperCase()}_VERSION`;
}

/** @param annotated the manifest's own claim, which Docker does not pass on from a base */
function ownLabel(repository: string, image: ImageConfig, annotated: string = ''): string | undefined {
  if (VERSION.test(annotated)) return annotated;
  const labels = image.config.Labels ?? {};
  const words = repository.split(/[\W_]+/).filter((word) => word.length > 2 && !COMMON_WORDS.has(word));
  const isOnUbuntu = [labels[`${OCI}.ref.name`], labels[`${OCI}.title`]].includes('ubuntu');
  const found = Object.entries(LABELS).find(([key, ownerKeys]) => {
    const value = labels[key] ?? '';
    if (!VERSION.test(value)) return false;
    if (isOnUbuntu && UBUNTU_VERSION.test(value)) return repository.endsWith('/ubuntu');
    const owners = ownerKeys
      .flatMap((each) => labels[each]?.toLowerCase() ?? [])
      .filter((each) => each !== 'ubuntu');
    const isForeign =
      owners.length > 0 && !owners.some((owner) => words.some((word) => owner.includes(word)));
    return !isForeign && !isSetByBase(image, key, value);
  });
  return found && labels[found[0]];
}

/** A base ends with its command, so files that are added after a command belong to another image. */
function isSetByBase({ history = [] }: ImageConfig, key: string, value: string = ''): boolean {
  const lines = history.map(({ created_by = '' }) =>
    created_by.replace(/^.*#\(nop\) +/, '').replaceAll('"', ''),
  );
  const set = lines.findLastIndex(
    (line) => /^(?:ENV|LABEL) /.test(line) && line.includes(` ${key}=${value}`),
  );
  const end = lines.findIndex((line, at) => at > set && /^(?:CMD|ENTRYPOINT) /.test(line));
  return set !== -1 && end !== -1 && history.slice(end + 1).some(({ empty_layer }) => empty_layer !== true);
}
