import { explain, PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { DeployReport, DeployStatus } from '../../../src/ledger/repositories/repository-types.ts';
import type { CommitStatus } from '../../../src/api/deploys/git-host.ts';
import type { GitHostClient } from './git-host-client.ts';

export type StatusParts = {
  readonly client: Pick<GitHostClient, 'tell'>;
  /** The app's URL, which a commit status links to. */
  readonly webUrl: (app: App) => string;
  readonly onPending?: (status: PendingStatus) => void;
};

/** A status that the git host may show as pending. */
export type PendingStatus = {
  readonly app: App;
  readonly commit: string;
  /** False once the git host has the result from this peer. */
  isOpen(): boolean;
  close(result: Deploy, signal: AbortSignal): Promise<Trouble | null>;
};

const STATES: Readonly<Record<DeployStatus, Pick<CommitStatus, 'state' | 'description'>>> = {
  building: { state: 'pending', description: 'Building' },
  deployed: { state: 'success', description: 'Deployed' },
  failed: { state: 'failure', description: 'Failed' },
};

/** A rate limit ends, and a token can be given the permission that it lacked. */
const REJECTED_MS = 15 * 60_000;
const EARLIER_MAX = 20;
/** An entry stays if another peer sends the result. */
const PENDING_MAX = 200;

type Deploy = Pick<DeployReport, 'commit' | 'status' | 'reason' | 'turn'>;
type Host = { readonly url: string; readonly token: string };
type Trouble = { readonly reason: string; readonly isOutage: boolean };
/** `retryAt` is in monotonic ms, and null once the git host has the status. */
type Said = { readonly deploy: Deploy; readonly retryAt: number | null };

/** Reports deploy progress to git hosts as commit statuses, once per state. */
export class CommitStatuses {
  readonly #parts: StatusParts;
  /** The last status sent, by app. A peer that takes over resends it, in case the previous peer never did. */
  readonly #said = new Map<string, Said>();
  /** The results of earlier commits that the git host still lacks, by app. */
  readonly #earlier = new Map<string, readonly Deploy[]>();
  /** By app and commit. */
  readonly #pending = new Map<string, PendingStatus>();

  constructor(parts: StatusParts) {
    this.#parts = parts;
  }

  /** Whether the deploy has moved on since the last attempt to send its status. */
  isOutdated(app: App, deploy: Deploy | null): boolean {
    const last = this.#said.get(app.id);
    return deploy !== null && (last === undefined || newsOf(last.deploy) !== newsOf(deploy));
  }

  /** Sends the result of an earlier commit with the next `tell`. */
  tellLater(app: App, deploy: Deploy): void {
    this.#earlier.set(app.id, [...this.#earlierExcept(app, deploy), deploy].slice(-EARLIER_MAX));
  }

  /** @returns why sending failed, null on success, or undefined if there was nothing new to send */
  async tell(app: App, host: Host, deploy: Deploy, signal: AbortSignal): Promise<string | null | undefined> {
    const last = this.#said.get(app.id);
    if (last?.retryAt != null && last.deploy.status !== 'building') this.tellLater(app, last.deploy);
    this.#earlier.set(app.id, this.#earlierExcept(app, deploy));
    const isDue = this.isOutdated(app, deploy) || performance.now() >= (last?.retryAt ?? Infinity);
    if (isDue) {
      const trouble = await this.#send(app, host, deploy, signal);
      const retryAt = trouble === null ? null : performance.now() + (trouble.isOutage ? 0 : REJECTED_MS);
      this.#said.set(app.id, { deploy, retryAt });
      if (trouble !== null) return trouble.reason;
    }
    if (this.#said.get(app.id)?.retryAt === null) await this.#tellEarlier(app, host, signal);
    return isDue ? null : undefined;
  }

  /** A rejection is final here, because a force push may have removed the commit. */
  async #tellEarlier(app: App, host: Host, signal: AbortSignal): Promise<void> {
    for (const deploy of this.#earlier.get(app.id) ?? []) {
      if ((await this.#send(app, host, deploy, signal))?.isOutage === true) return;
      this.#earlier.set(app.id, this.#earlierExcept(app, deploy));
    }
  }

  #earlierExcept(app: App, { commit }: Deploy): readonly Deploy[] {
    return (this.#earlier.get(app.id) ?? []).filter((each) => each.commit !== commit);
  }

  #notePending(key: string, app: App, host: Host, commit: string): void {
    const known = this.#pending.get(key);
    if (known !== undefined && known.app.repository?.repository === app.repository?.repository) return;
    const status: PendingStatus = {
      app,
      commit,
      isOpen: () => this.#pending.get(key) === status,
      close: (result, signal) => this.#send(app, host, result, signal),
    };
    this.#pending.set(key, status);
    const [oldest = key] = this.#pending.keys();
    if (this.#pending.size > PENDING_MAX) this.#pending.delete(oldest);
    this.#parts.onPending?.(status);
  }

  async #send(
    app: App,
    host: Host,
    { commit, status, reason }: Deploy,
    signal: AbortSignal,
  ): Promise<Trouble | null> {
    const { state, description } = STATES[status];
    const key = `${app.id}/${commit}`;
    if (status === 'building') this.#notePending(key, app, host, commit);
    // If the app was renamed meanwhile, only its old name replaces the pending status.
    const { name } = this.#pending.get(key)?.app ?? app;
    const said = {
      commit,
      state,
      context: `kith/${name}`,
      description: reason ?? description,
      link: this.#parts.webUrl(app),
    };
    try {
      await this.#parts.client.tell(host.url, host.token, said, signal);
      if (status !== 'building') this.#pending.delete(key);
      return null;
    } catch (error) {
      const isOutage = signal.aborted || (error instanceof PlatformError && error.code === 'unavailable');
      return { reason: explain(error), isOutage };
    }
  }
}

function newsOf({ turn, commit, status }: Deploy): string {
  return `${turn}/${commit}/${status}`;
}
