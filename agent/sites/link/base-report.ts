import {
  REPORTED_HOSTS_MAX,
  REPORTED_PROBLEMS_MAX,
  type BaseReport,
} from '../../../src/api/sites/base-part.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { SiteLink } from '../../../src/ledger/sites/site-types.ts';
import { diagnose } from '../../../src/monitoring/problems/diagnose.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { KINDS } from '../../../src/monitoring/problems/problem.ts';
import type { OwnSight } from '../../../src/monitoring/problems/sight.ts';

const DIAGNOSE_MS = 20_000;
/** Texts hold ages and sizes that change all the time, so a lasting problem keeps its text for this long. */
const REWORD_MS = 6 * 3_600_000;

export function baseReporter(
  localPeer: LocalPeer,
  sight: () => OwnSight,
): (link: SiteLink) => Promise<BaseReport> {
  let found = { problems: [] as readonly Problem[], key: '', at: 0 };
  let dueAt = 0;
  return async ({ purpose }) => {
    const now = performance.now();
    if (now >= dueAt) {
      dueAt = now + DIAGNOSE_MS;
      const examinations = await localPeer.examine({ isRoutine: true });
      const problems = diagnose(sight(), examinations).filter(({ severity }) => severity !== 'info');
      const key = problems.map(({ id, about, severity }) => `${id} ${about} ${severity}`).join();
      if (key !== found.key || now - found.at > REWORD_MS) found = { problems, key, at: now };
    }
    const hosts = localPeer.peers().map(({ peer, name, verdict, facts }) => ({
      name: facts?.name ?? name ?? peer,
      alive: verdict === 'alive',
      version: facts?.version ?? null,
      arch: facts?.arch ?? null,
      runtime: facts?.runtime ?? null,
    }));
    // A relative who stores backups does not tell the office about their apps.
    const told = found.problems.filter(
      ({ id, involves }) =>
        purpose === 'apps' || (KINDS.get(id)?.subject === 'host' && involves?.app === undefined),
    );
    return {
      hosts: hosts.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, REPORTED_HOSTS_MAX),
      // The rest of a message may quote a program's output.
      problems: told
        .slice(0, REPORTED_PROBLEMS_MAX)
        .map(({ id, severity, what }) => ({ id, severity, message: what })),
    };
  };
}
