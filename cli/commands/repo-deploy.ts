import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { poll } from '../lib/api/poll.ts';
import { DEPLOY_MS, describeStatus } from '../lib/deploys/push/repository.ts';
import { hasErrors } from '../../src/ledger/releases/outcomes/has-errors.ts';
import { waitForVerdict, warnOfErrors } from '../lib/deploys/push/wait-for-verdict.ts';

export default defineCommand({
  ofApp: true,
  details: 'Deploys the commit even if an earlier attempt failed.',
  async run(context) {
    const { api, screen, world } = context;
    const path = `/kith${await context.appPath('/repository')}` as const;
    const asked = await api.post(`${path}/deploys`);
    const done = await screen.progress(
      `Deploying ${asked.branch ?? 'the default branch'} to ${screen.app(await context.app())}`,
      (update) =>
        poll(() => api.get(path), {
          onLook: ({ outcome, status }) => update(outcome?.state === 'pending' ? 'starting' : status),
          until: ({ status }) => status !== 'waiting' && status !== 'building',
          everyMs: world.pollMs,
          withinMs: DEPLOY_MS,
          lateMessage: 'Timed out waiting for the deploy',
          hint: 'Check progress with `kith repo -a APP`',
        }),
      describeStatus,
    );
    if (screen.isJson) screen.json(done);
    if (hasErrors(done.outcome)) warnOfErrors(context, await waitForVerdict(context, await context.app(), 0));
    if (done.status === 'deployed') return;
    const what = done.status === 'failed' ? done.commit?.slice(0, 8) : undefined;
    const details = done.outcome
      ? '`kith releases -a APP` and `kith logs -a APP`'
      : '`kith builds -a APP` and `kith builds:output -a APP`';
    throw new CliError(`${what ?? 'The branch'} was not deployed: ${done.reason ?? ''}`, {
      hint: done.status === 'failed' ? `For details, see ${details}` : undefined,
    });
  },
});
