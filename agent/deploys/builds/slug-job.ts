import type { BuildRequest } from '../../../src/interfaces/builds.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';

export type SlugJob = {
  readonly request: BuildRequest;
  readonly app: App;
  readonly workDir: string;
  readonly cacheDir: string;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
  /** The slug that this build repeats for another architecture. Such a build changes nothing in the ledger. */
  readonly variantOf?: SlugRef;
};
