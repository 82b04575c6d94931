import type { RepositoryResource } from '../../../../src/api/deploys/repository.ts';
import type { Screen } from '../../print/screen.ts';
import { hasErrors } from '../../../../src/ledger/outcomes/has-errors.ts';

/** A build can wait behind others and then run for up to two hours. */
export const DEPLOY_MS = 4 * 3_600_000;

export function describeStatus({
  status,
  commit,
  reason,
  outcome,
  replaced_by: by,
}: RepositoryResource): string {
  const short = commit?.slice(0, 8) ?? '';
  if (status === 'deployed' && by !== undefined)
    return `${short} was replaced: the current release is ${by.release} (${by.description})${by.commit === null ? '' : `, with commit ${by.commit.slice(0, 8)}`}`;
  if (hasErrors(outcome) && status === 'deployed') return `deployed ${short}, but it answers with errors`;
  const texts: Readonly<Record<typeof status, string>> = {
    waiting: 'not checked yet',
    building: `${outcome ? 'starting' : 'building'} ${short}`,
    deployed: `deployed ${short}${outcome?.state === 'idle' ? ', but no dynos are scaled up' : ''}`,
    failed: `${short} failed: ${reason ?? ''}`,
    unreachable: `cannot be read: ${reason ?? ''}`,
  };
  return texts[status];
}

/** Prints the deploy key and webhook that the user should add on the git host. */
export function showSetUp(
  screen: Screen,
  { app, deploy_key: key, commit, webhook }: RepositoryResource,
): void {
  if (key !== null) {
    screen.line();
    screen.line('Add this deploy key to the repository (read access is enough):');
    screen.line(`  ${key}`);
    if (commit === null) screen.line(`Then deploy: kith repo:deploy -a ${app.name}`);
  }
  if (webhook.secret === null) return;
  screen.line();
  screen.line('If the git host can reach this cluster, add a push webhook (JSON) to deploy within seconds:');
  screen.line(`  URL:    ${webhook.url}`);
  screen.line(`  Secret: ${webhook.secret}`);
  screen.line('One webhook serves all your apps that follow this repository.');
}
