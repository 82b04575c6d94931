import type { BaseReport } from '../../api/sites/base-part.ts';
import { OLDEST_RELEASE } from '../../ledger/format.ts';
import { isOlderBuild } from '../../ledger/upgrades/older-build.ts';

/** Whether a site could misread this version's apps and stacks. It keeps those that it has until it is upgraded. */
export function isFarBehind(report: Pick<BaseReport, 'hosts'> | null): boolean {
  return (
    report?.hosts.some(({ alive, version }) => alive && isOlderBuild(version ?? '', OLDEST_RELEASE)) === true
  );
}
