/* What the agent and the process of an install or upgrade tell each other. See `agent/api/installs/installs.ts`. */
import type { InstallBody } from './endpoints/installs.ts';
import type { CatalogueEntryResource, InstallQuestion, InstallResult } from './install.ts';

type ForUser = {
  /** The API's URL, and the token of the user who asked. */
  readonly base: string;
  readonly token: string;
  /** Holds the user's files. */
  readonly dir: string;
};
export type InstallOrder = ForUser & { readonly tag: 'install'; readonly body: InstallBody };
export type UserOrder = InstallOrder | (ForUser & { readonly tag: 'upgrade'; readonly file: string });

/** The agent's first message. Each later one is the answer to a question: true or false. */
export type Order = UserOrder | { readonly tag: 'catalogue' };

export type Results = {
  readonly catalogue: readonly CatalogueEntryResource[];
  readonly install: InstallResult;
  readonly upgrade: null;
};

/** `errors`: a release runs, but answers with errors. */
export type WarningTopic = 'errors' | undefined;

export type OrderEvent =
  | { readonly tag: 'output'; readonly text: string }
  | { readonly tag: 'warning'; readonly text: string; readonly topic?: WarningTopic }
  | { readonly tag: 'revision'; readonly id: string }
  | { readonly tag: 'question'; readonly question: InstallQuestion };

/** The process's last message. */
export type Outcome<Result = Results[Order['tag']]> =
  | { readonly tag: 'succeeded'; readonly result: Result }
  | { readonly tag: 'failed'; readonly message: string; readonly hint?: string };
