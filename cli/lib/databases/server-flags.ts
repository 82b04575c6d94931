import type { FlagSpecs } from '../line/specs.ts';

/** Most `pg:` and `redis:` commands need `--app`, so users also pass it to those that concern the whole server. */
export const SERVER_FLAGS = {
  app: { short: 'a', value: 'APP', summary: 'ignored, because all apps share the server' },
} as const satisfies FlagSpecs;
