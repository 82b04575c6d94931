import { followBuild } from '../lib/deploys/push/build-output.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { id: { is: 'optional', summary: 'build id (default: the newest build)' } },
  async run(context) {
    const { api, screen, args } = context;
    const builds = await context.appPath('/builds');
    const build =
      args.id === undefined
        ? (
            await api.get(builds, {
              range: 'created_at ..; max=1, order=desc',
              limit: 1,
            })
          )[0]
        : await api.get(`${builds}/${encodeURIComponent(args.id)}`);
    if (build === undefined) throw new CliError(`${await context.app()} has no builds`);
    if (screen.isJson) return screen.json(build);
    await followBuild(context, `${builds}/${build.id}`, build);
  },
});
