import { MEMORY_VARIABLE } from '../../dyno-sizes.ts';

/** Release metadata that Kith sets in every dyno's environment. */
const RELEASE_VARS = [
  'KITH_APP_NAME',
  'KITH_APP_ID',
  'KITH_RELEASE_VERSION',
  'HEROKU_APP_NAME',
  'HEROKU_APP_ID',
  'HEROKU_RELEASE_VERSION',
  'HEROKU_RELEASE_CREATED_AT',
  'HEROKU_SLUG_COMMIT',
  'HEROKU_SLUG_DESCRIPTION',
] as const;

export type ReleaseVar = (typeof RELEASE_VARS)[number];

const ALWAYS_SET: readonly string[] = [...RELEASE_VARS, MEMORY_VARIABLE, 'DYNO', 'PS'];

/** Warnings for config vars that Kith overrides in dynos. */
export function overrideNotes(keys: readonly string[]): readonly string[] {
  const set = keys.filter((key) => ALWAYS_SET.includes(key));
  return [
    ...(set.length === 0 ? [] : [`Kith sets ${set.join(', ')} in every dyno, so your value is ignored`]),
    ...(keys.includes('PORT')
      ? [
          'Kith sets PORT in every web dyno, so your value is ignored. The app must listen on the port that Kith sets',
        ]
      : []),
    ...(keys.includes('HOME')
      ? ["Kith sets HOME to the app's directory. Your value applies only to apps built from a Dockerfile"]
      : []),
  ];
}
