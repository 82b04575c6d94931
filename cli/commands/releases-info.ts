import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { showVars } from '../lib/deploys/config-vars.ts';
import { newestReleases, releaseName, namedRelease } from '../lib/deploys/releases.ts';
import { formatMoment } from '../lib/print/time.ts';
import { warnOfFailure } from '../lib/deploys/serving-release.ts';

export default defineCommand({
  ofApp: true,
  args: {
    release: {
      is: 'optional',
      summary: 'v5, or v5.k3f9 if two releases share a number (default: the newest)',
    },
  },
  async run(context) {
    const { api, screen, args, world } = context;
    const appPath = await context.appPath();
    const release =
      args.release === undefined
        ? (await newestReleases(api, appPath, 1))[0]
        : await namedRelease(context, args.release, 'show');
    if (release === undefined) throw new CliError(`${await context.app()} has no releases`);
    if (screen.isJson) return screen.json(release);
    const vars = await api.get(`${appPath}/releases/${release.id}/config-vars`);
    screen.heading(`Release ${releaseName(screen, release)}`);
    screen.line();
    screen.facts({
      By: release.user.email,
      Change: release.description,
      ...(screen.isForPerson && { Version: release.image_version }),
      Status: release.status,
      ...(release.outcome && {
        Outcome: [release.outcome.state, release.outcome.reason].filter(Boolean).join(': '),
      }),
      Current: release.current ? 'yes' : 'no',
      Rollback: release.eligible_for_rollback
        ? 'possible'
        : `not possible: ${release.slug === null ? 'it has no slug' : 'it did not succeed'}`,
      When: formatMoment(release.created_at, world.now()),
    });
    screen.line();
    screen.heading(`${releaseName(screen, release)} Config vars`);
    screen.line();
    showVars(context, vars);
    if (release.fallback !== undefined || release.warning !== undefined) warnOfFailure(screen, release);
  },
});
