import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { newestVersions, releaseName } from '../lib/deploys/releases.ts';
import type { Screen } from '../lib/print/screen.ts';
import { formatMoment } from '../lib/print/time.ts';
import { hasErrors } from '../../src/ledger/outcomes/has-errors.ts';
import { notableReleases, warnOfFailure } from '../lib/deploys/serving-release.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    num: { short: 'n', value: 'NUM', summary: 'number of releases to show, newest first (default: 15)' },
  },
  async run(context) {
    const { api, screen, flags, world } = context;
    const newest = newestVersions(Math.max(1, parseCount('num', flags.num, 15)));
    const { body: releases, hasMore } = await api.pages(await context.appPath('/releases'), newest);
    if (screen.isJson) return screen.json(releases);
    const app = await context.app();
    if (releases.length === 0) return screen.line(`${app} has no releases.`);
    const current =
      releases.find((release) => release.current) ??
      releases.find(({ fallback }) => fallback?.current)?.fallback;
    screen.heading(
      `${app} Releases${current === undefined ? '' : ` - Current: ${releaseName(screen, current)}`}`,
    );
    screen.line();
    const hasVersions =
      screen.isForPerson && releases.some(({ image_version }) => image_version !== undefined);
    screen.table(
      ['V', ...(hasVersions ? ['IMAGE'] : []), 'STATUS', 'DESCRIPTION', 'USER', 'CREATED'],
      releases.map((release) => [
        release.current ? screen.paint.green(releaseName(screen, release)) : releaseName(screen, release),
        ...(hasVersions ? [release.image_version ?? ''] : []),
        paintStatus(screen, release),
        release.rollback
          ? release.description.replace(/\S+$/, (label) =>
              releaseName(screen, releases.find((each) => each.label === label) ?? { label }),
            )
          : release.description,
        release.user.email,
        formatMoment(release.created_at, world.now()),
      ]),
    );
    for (const release of notableReleases(releases)) warnOfFailure(screen, release);
    if (hasMore) screen.note('Older releases are not shown. Use --num to see more.');
  },
});

/** Uses Heroku's wording for release commands. Empty for successful releases other than the current one and the canary. */
function paintStatus(
  { paint }: Screen,
  { status, current, canary, outcome, fallback }: ReleaseResource,
): string {
  if (status === 'pending') return paint.yellow('release command executing');
  if (status === 'failed') return paint.red('release command failed');
  const words = [
    current && paint.green('current'),
    canary !== undefined && paint.yellow(`canary ${canary.percent}%`),
    outcome?.state === 'pending' && paint.yellow('starting'),
    outcome?.state === 'failed' && paint.red(hasErrors(outcome) ? 'answers with errors' : 'failed to start'),
    fallback?.current && paint.yellow('held back'),
  ];
  return words.filter(Boolean).join(', ');
}
