import type { AppId, PeerId } from '../../ids.ts';

/** One log line of an app. `source[process]` is `app[web.1]`, `heroku[router]`, `app[api]`… */
export type LogLine = {
  readonly app: AppId;
  /** Microseconds since the epoch on the originating host's clock; a safe integer. */
  readonly timeUs: number;
  readonly source: 'app' | 'heroku';
  readonly process: string;
  /** At most 10,000 bytes, without a newline. Longer lines are split. */
  readonly text: string;
  /** The originating peer. `seq` numbers that peer's lines for the app, so that readers can count missing lines. */
  readonly peer: PeerId;
  readonly seq: number;
};

export type LogFilter = {
  readonly source?: 'app' | 'heroku' | undefined;
  /** `web.1` for one dyno, or `web` for all dynos of the type. */ readonly process?: string | undefined;
};
