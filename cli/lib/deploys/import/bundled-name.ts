import { shortName } from '../../../../src/deploys/builds/buildpack-addresses.ts';

/** Shortens the address of one of Heroku's buildpacks. A pinned one stays, so that the build reports the unused pin. */
export function bundledName(buildpack: string): string {
  return /#(?!(?:main|master|latest)$)/.test(buildpack) ? buildpack : (shortName(buildpack) ?? buildpack);
}
