/* What the agent and the process of an install tell each other. See `agent/api/installs/installs.ts`. */
import type { InstallBody } from './endpoints/installs.ts';
import type { CatalogueEntryResource, InstallState } from './install.ts';

export type InstallOrder = {
  readonly tag: 'install';
  readonly body: InstallBody;
  /** The API's URL, and the token of the user who asked. */
  readonly base: string;
  readonly token: string;
  /** Holds the user's files. */
  readonly dir: string;
};

/** The agent's first message. Each later one is the answer to a question: true or false. */
export type Order = InstallOrder | { readonly tag: 'catalogue' };

export type Report =
  | { readonly tag: 'output' | 'warning'; readonly text: string }
  | { readonly tag: 'state'; readonly state: InstallState }
  | { readonly tag: 'catalogue'; readonly entries: readonly CatalogueEntryResource[] };
