import type { Duty } from '../../../src/ledger/duty.ts';
import { repositoryOfDuty } from '../../../src/ledger/repositories/repository-duties.ts';
import type { FoundRepository } from '../../../src/ledger/repositories/repository-duties.ts';
import type { RepositoryReport } from '../../../src/ledger/repositories/repository-types.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';

const REASON_CHARS_MAX = 2_000;

/** Reads and writes repository status in the ledger. A report replaces every field, so writes are serialized. */
export class RepositoryReports {
  readonly #localPeer: Pick<LocalPeer, 'view' | 'command'>;
  readonly #inTurn = oneAtATime();

  constructor(localPeer: Pick<LocalPeer, 'view' | 'command'>) {
    this.#localPeer = localPeer;
  }

  /** Returns null if the repository is no longer connected. */
  find(duty: Duty): FoundRepository | null {
    return repositoryOfDuty(this.#localPeer.view(), duty);
  }

  async write(duty: Duty, news: Partial<RepositoryReport>): Promise<void> {
    await this.#inTurn(async () => {
      const found = this.find(duty);
      if (found === null) return;
      const { repository, user } = found.repository;
      const { deploy, trouble, answered, hostKeys, statusTrouble = null, skipped = null } = found.repository;
      const before = { deploy, trouble, answered, hostKeys, statusTrouble, skipped };
      const report = { ...before, ...news };
      if (isSame(before, report)) return;
      const command = { type: 'repository.report', app: found.app.id, repository, report } as const;
      await this.#localPeer.command(command, { user, request: null });
    });
  }
}

/** Truncates a reason to the ledger's limit. */
export function cutReason(text: string): string {
  return text.slice(0, REASON_CHARS_MAX);
}

function isSame(a: RepositoryReport, b: RepositoryReport): boolean {
  return (Object.keys(b) as (keyof RepositoryReport)[]).every((key) => a[key] === b[key]);
}
