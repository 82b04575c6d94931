import type { SourceApp } from '../source.ts';
import type { Report } from './output.ts';

export type Branch = { readonly ref: string; readonly version: string };

/**
 * Finds the branch that Dokku deploys. Older versions report `master` for an app that follows the global setting, and
 * 0.25 deploys any branch unless one is set.
 * @param heads the output of `git ls-remote`
 */
export function deployBranch(heads: string, report: Report, config: SourceApp['config']): Branch | undefined {
  const branches = [...heads.matchAll(/^(\w+)\t(\S+)$/gm)].map(([, version = '', ref = '']) => ({
    ref,
    version,
  }));
  const named = (name: string | undefined): Branch | undefined =>
    branches.find(({ ref }) => ref === `refs/heads/${name}`);
  const own = report.get('git deploy branch') ?? 'master';
  const certain = report.get('git computed deploy branch') ?? (own === 'master' ? undefined : own);
  if (certain !== undefined) return named(certain);
  const built = config[report.get('git rev env var') ?? 'GIT_REV'];
  return (
    branches.find(({ version }) => version === built) ??
    named(report.get('git global deploy branch')) ??
    named('master') ??
    named('main')
  );
}
