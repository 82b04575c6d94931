import { PlatformError } from '../../errors.ts';
import type { Commands } from './procfile.ts';

export type ProcessTypes = {
  readonly all: Commands;
  /** The types declared in the Procfile, sorted for display. */
  readonly declared: readonly string[];
  /** The types that only the buildpack provides, sorted. */
  readonly defaults: readonly string[];
};

/** Merges the Procfile, if there is one, over the buildpack's default process types. */
export function processTypes(procfile: Commands | null, buildpackDefaults: Commands): ProcessTypes {
  const declared = procfile ?? {};
  const defaults = Object.fromEntries(
    Object.entries(buildpackDefaults).filter(([type]) => !Object.hasOwn(declared, type)),
  );
  return {
    all: { ...defaults, ...declared },
    declared: Object.keys(declared).sort(),
    defaults: Object.keys(defaults).sort(),
  };
}

/** Keeps a mistyped Procfile line from stopping dynos. `skipped` has the reason for each line that was not read. */
export function mustKeepTypes(before: Commands, after: Commands, skipped: readonly string[]): void {
  const lost = Object.keys(before).find((type) => !Object.hasOwn(after, type));
  const [reason] = skipped;
  if (lost === undefined || reason === undefined) return;
  throw new PlatformError('build_failed', `${reason}. The app would lose its process type "${lost}"`, {
    hint: 'Correct or delete the line. Each line declares one process type, as in `web: npm start`',
  });
}

/** The lines under `Discovering process types`. */
export function describeProcessTypes(types: ProcessTypes, buildpack: string): readonly string[] {
  const list = (names: readonly string[]): string => (names.length > 0 ? names.join(', ') : '(none)');
  const title = `Default types for ${buildpack}`;
  return [
    `       ${'Procfile declares types'.padEnd(title.length)} -> ${list(types.declared)}`,
    ...(types.defaults.length > 0 || types.declared.length === 0
      ? [`       ${title.padEnd('Procfile declares types'.length)} -> ${list(types.defaults)}`]
      : []),
  ];
}
