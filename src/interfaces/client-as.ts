import type { Caller } from '../api/access.ts';
import type { ApiClient } from '../api/client.ts';

/** Gives background work an API client that has the rights of a user. */
export type ClientAs = (callerNow: () => Caller) => Promise<ApiClient>;
