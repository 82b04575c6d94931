import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { followRelease } from '../lib/deploys/push/follow-release.ts';
import { newestReleases } from '../lib/deploys/releases.ts';

export default defineCommand({
  ofApp: true,
  args: { release: { is: 'optional', summary: 'version, such as v5 (default: the newest)' } },
  details:
    'Creates a new release with the same slug and the current config vars, and runs its release command.',
  examples: ['kith releases:retry'],
  async run(context) {
    const { api, screen, args } = context;
    const appPath = await context.appPath();
    const release =
      args.release === undefined
        ? (await newestReleases(api, appPath, 1))[0]
        : await api.get(`${appPath}/releases/${encodeURIComponent(args.release)}`);
    if (release?.slug == null) {
      throw new CliError(
        `${release?.label ?? 'The newest release'} of ${await context.app()} has no code to release again`,
        {
          hint: 'Push the app first: git push kith main',
        },
      );
    }
    const { slug, label, description } = release;
    const made = await screen.progress(
      `Retrying ${screen.paintErr.green(label)} of ${screen.app(await context.app())}`,
      () =>
        api.post(`${appPath}/releases`, {
          slug: slug.id,
          description: `Retry of ${label}: ${description}`,
        }),
      ({ label: retry }) => `done, ${retry}`,
    );
    const ended = await followRelease(context, appPath, made);
    if (screen.isJson) screen.json(ended);
  },
});
