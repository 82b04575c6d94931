import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { newestReleases, namedRelease } from '../lib/deploys/releases.ts';
import { retryRelease } from '../lib/deploys/push/retry-release.ts';
import { noteRelease, waitForRelease } from '../lib/deploys/push/wait-for-release.ts';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';

const RELEASES_MAX = 200;

export default defineCommand({
  ofApp: true,
  args: { release: { is: 'optional', summary: 'version, such as v5 (default: the newest code)' } },
  flags: { force: { kind: 'boolean', summary: 'run the release even if its dynos fail' } },
  details:
    'Creates a new release with the same slug and the current config vars, runs its release command, and waits for its outcome. With --force, Kith does not keep the last live release, so the app may go down. The release command must still succeed.',
  examples: ['kith releases:retry', 'kith releases:retry v5 --force'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const appPath = await context.appPath();
    const release =
      args.release === undefined
        ? newestCode(await newestReleases(api, appPath, RELEASES_MAX))
        : await namedRelease(context, args.release, 'run');
    if (release?.slug == null) {
      throw new CliError(
        `${release?.label ?? 'The newest release'} of ${await context.app()} has no code to release again`,
        {
          hint: 'Push the app first: git push kith main',
        },
      );
    }
    const ended = await waitForRelease(context, await retryRelease(context, release, flags.force));
    if (screen.isJson) screen.json(ended);
    else if (ended.outcome?.state === 'live') noteRelease(context, ended);
  },
});

/** After a failed release command, later config changes run the former code. */
function newestCode(releases: readonly ReleaseResource[]): ReleaseResource | undefined {
  const deploy = releases.find((each) => each.inherits_code !== true);
  return deploy?.status === 'failed' ? deploy : releases[0];
}
