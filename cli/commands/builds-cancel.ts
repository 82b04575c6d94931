import type { BuildResource } from '../../src/api/deploys/build.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { build: { is: 'optional', summary: 'build id (default: the newest build in progress)' } },
  async run(context) {
    const { api, screen, args } = context;
    const path = await context.appPath('/builds');
    const id = args.build ?? underWay(await api.get(path));
    await screen.finalStep(`Cancelling the build ${id}`, () =>
      api.delete(`${path}/${encodeURIComponent(id)}`),
    );
  },
});

function underWay(builds: readonly BuildResource[]): string {
  const found = builds.findLast(({ status }) => status === 'pending');
  if (found !== undefined) return found.id;
  throw new CliError('No build is in progress', { hint: 'See `kith builds -a APP`' });
}
