import type { FlagSpecs } from '../../line/specs.ts';

/** Most `pg:` and `redis:` commands need `--app`, so users also pass it to those that concern the whole server. */
export const SERVER_FLAGS = {
  app: { short: 'a', value: 'APP', summary: 'ignored, because all apps share the server' },
} as const satisfies FlagSpecs;

export const APP_SERVER_FLAGS = {
  app: {
    short: 'a',
    value: 'APP',
    summary: "the server's app, or an app that uses it (default: the provider's server)",
  },
} as const satisfies FlagSpecs;
