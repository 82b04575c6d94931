import { PlatformError } from '../../src/errors.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { DeployReport, DeployStatus } from '../../src/ledger/repositories/repository-types.ts';
import type { CommitStatus } from '../../src/api/git-host.ts';
import type { GitHostClient } from './git-host-client.ts';
import { reasonOf } from './reason-of.ts';

export type StatusParts = {
  readonly client: Pick<GitHostClient, 'tell'>;
  /** The app's URL, which a commit status links to. */
  readonly webUrl: (app: App) => string;
};

const STATES: Readonly<Record<DeployStatus, Pick<CommitStatus, 'state' | 'description'>>> = {
  building: { state: 'pending', description: 'Building' },
  deployed: { state: 'success', description: 'Deployed' },
  failed: { state: 'failure', description: 'Failed' },
};

/** Attempts to send one status to an unavailable git host. */
const TRIES_MAX = 5;

type Deploy = Pick<DeployReport, 'commit' | 'status' | 'reason' | 'turn'>;
type Said = { readonly news: string; readonly tries: number; readonly isHeard: boolean };

/** Reports deploy progress to git hosts as commit statuses, once per state. */
export class CommitStatuses {
  readonly #parts: StatusParts;
  /** The last status sent, by app. A peer that takes over resends it, in case the previous peer never did. */
  readonly #said = new Map<string, Said>();

  constructor(parts: StatusParts) {
    this.#parts = parts;
  }

  /** Whether the deploy has moved on since the last attempt to send its status. */
  isOutdated(app: App, deploy: Deploy | null): boolean {
    return deploy !== null && this.#said.get(app.id)?.news !== newsOf(deploy);
  }

  /** @returns why sending failed, null on success, or undefined if there was nothing new to send */
  async tell(
    app: App,
    { url, token }: { readonly url: string; readonly token: string },
    deploy: Deploy,
    signal: AbortSignal,
  ): Promise<string | null | undefined> {
    const { commit, status, reason } = deploy;
    const news = newsOf(deploy);
    const last = this.#said.get(app.id);
    const tries = last?.news === news ? last.tries : 0;
    if (last?.news === news && (last.isHeard || tries >= TRIES_MAX)) return undefined;
    // Counts as delivered by default, so that a rejected status is not resent every minute.
    this.#said.set(app.id, { news, tries: tries + 1, isHeard: true });
    const { state, description } = STATES[status];
    const said = {
      commit,
      state,
      context: `kith/${app.name}`,
      description: reason ?? description,
      link: this.#parts.webUrl(app),
    };
    try {
      await this.#parts.client.tell(url, token, said, signal);
      return null;
    } catch (error) {
      // Retry after an outage, or the pull request would wait for its status forever.
      const isHeard = !signal.aborted && !(error instanceof PlatformError && error.code === 'unavailable');
      this.#said.set(app.id, { news, tries: tries + 1, isHeard });
      return reasonOf(error);
    }
  }
}

function newsOf({ turn, commit, status }: Deploy): string {
  return `${turn}/${commit}/${status}`;
}
