import { PlatformError } from '../../../../src/errors.ts';

/** A buildpack's request for a layer: a folder under `/app` and the key of its content. */
export type LayerWish = {
  /** The bundled buildpack that builds the layer. */
  readonly buildpack: string;
  readonly path: string;
  /** Fully determines the content, e.g. `node-24.21.0-npm-11.19.1-x64`. */
  readonly key: string;
};

const LINE = /^(\.kith\/[a-z0-9-]{1,40}) ([a-z0-9][A-Za-z0-9._-]{0,120})$/;

/**
 * Parses a `PATH KEY` line from `bin/layers`.
 * @throws PlatformError `build_failed` if the line is invalid
 */
export function parseLayerWish(buildpack: string, line: string): LayerWish {
  const [, path, key] = LINE.exec(line) ?? [];
  if (path !== undefined && key !== undefined) return { buildpack, path, key };
  throw new PlatformError(
    'build_failed',
    `Buildpack "${buildpack}" requested an invalid layer "${line.slice(0, 200)}": expected ".kith/NAME KEY"`,
  );
}
