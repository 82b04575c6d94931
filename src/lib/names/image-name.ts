import { PlatformError } from '../../errors.ts';
import { plainLine } from '../text/plain-text.ts';

export type ImageName = {
  /** The registry, with its port if that was given. */
  readonly host: string;
  readonly repository: string;
  /** The digest if there is one, or else the tag. */
  readonly reference: string;
  readonly isDigest: boolean;
  /** The form that Docker shows: `nginx:latest`. */
  readonly text: string;
};

export const DOCKER_HUB = 'docker.io';
export const DIGEST_PATTERN = /^sha256:[0-9a-f]{64}$/;

const HUB_ALIASES = ['index.docker.io', 'registry-1.docker.io', 'registry.hub.docker.com'];
const HOST = /^(?:[a-z0-9][a-z0-9.-]{0,252}|\[[0-9a-f:]+\])(?::\d{1,5})?$/;
const STEP = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/;
const TAG = /^\w[\w.-]{0,127}$/;

/** Parses `[HOST/]REPOSITORY[:TAG][@DIGEST]` by Docker's rules. */
export function parseImageName(given: string): ImageName {
  const [, path = '', tag, digest] = /^([^@]*?)(?::([^/:@]*))?(?:@(.*))?$/s.exec(given) ?? [];
  const steps = path.split('/');
  const hasHost = steps.length > 1 && looksLikeHost(steps[0]);
  const names = hasHost ? steps.slice(1) : steps;
  const fault = faultOf(given, names, tag, digest);
  if (fault !== null) {
    throw new PlatformError('invalid_params', `Invalid image name "${plainLine(given, 200)}": ${fault}`, {
      hint: 'Use a name like nginx:1.27 or ghcr.io/OWNER/NAME:TAG. To deploy a folder, run `kith builds:create -a APP`',
    });
  }
  const host = hasHost ? parseRegistryHost(steps[0] ?? '') : DOCKER_HUB;
  const repository = (host === DOCKER_HUB && names.length === 1 ? ['library', ...names] : names).join('/');
  const isShort = host === DOCKER_HUB && !looksLikeHost(repository.split('/')[0]);
  const short = isShort ? repository.replace(/^library\/(?=[^/]+$)/, '') : `${host}/${repository}`;
  const text = short + (given.slice(path.length) || ':latest');
  return { host, repository, reference: digest ?? tag ?? 'latest', isDigest: digest !== undefined, text };
}

export function parseRegistryHost(given: string): string {
  const host = given.toLowerCase();
  if (HOST.test(host) && looksLikeHost(host) && URL.canParse(`https://${host}`)) {
    return HUB_ALIASES.includes(host) ? DOCKER_HUB : host;
  }
  throw new PlatformError('invalid_params', `Invalid registry "${plainLine(given, 200)}"`, {
    hint: 'Give a hostname with a dot or a port, and no scheme or path: docker.io, ghcr.io, nas:5000',
  });
}

export function shortDigest(digest: string): string {
  return digest.replace(/^sha256:/, '').slice(0, 12);
}

/** Any other first step is an account on Docker Hub. */
function looksLikeHost(step: string = ''): boolean {
  return /[.:]|^localhost$/.test(step);
}

function faultOf(given: string, names: readonly string[], tag?: string, digest?: string): string | null {
  if (given.includes('://')) return 'it is a URL';
  if (/^[./~]/.test(given)) return 'it is a path';
  if (!names.every((name) => STEP.test(name)))
    return 'a repository has only lower-case letters, digits and separators';
  if (tag !== undefined && !TAG.test(tag))
    return 'a tag has 1 to 128 letters, digits, dots, dashes and underscores';
  return digest === undefined || DIGEST_PATTERN.test(digest)
    ? null
    : 'a digest is "sha256:" and 64 hex digits';
}
