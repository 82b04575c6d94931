import { shownUrl } from '../../lib/names/secret-url.ts';

export type BuildpackInstallationResource = {
  readonly ordinal: number;
  readonly buildpack: { readonly url: string; readonly name: string };
};

const REGISTRY_PREFIX = 'urn:buildpack:';

export function buildpackInstallations(
  buildpacks: readonly string[],
): readonly BuildpackInstallationResource[] {
  return buildpacks.map((url, ordinal) => ({ ordinal, buildpack: buildpackRef(url) }));
}

/** Hides secrets in the URL, including those that are stored in plain text. */
export function buildpackRef(text: string): { readonly url: string; readonly name: string } {
  const url = shownUrl(text);
  return { url, name: url.startsWith(REGISTRY_PREFIX) ? url.slice(REGISTRY_PREFIX.length) : url };
}
