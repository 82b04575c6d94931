import { PlatformError } from '../../errors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { servesWeb } from '../../ledger/outcomes/must-answer.ts';
import { standingOf } from '../../ledger/outcomes/standing.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';

/** A typo in a Procfile would stop all web dynos, and no dyno would fail for it. A Compose file names its types itself. */
export function mustKeepWeb(app: App, { processTypes }: SlugRef): void {
  const release = currentRelease(app);
  if (app.group !== null || Object.hasOwn(processTypes, 'web')) return;
  if (release === undefined || !servesWeb(app, release)) return;
  if (standingOf(release) !== 'proven' && release.fallback === undefined) return;
  throw new PlatformError(
    'invalid_params',
    `This code declares no web process, so "${app.name}" would stop serving`,
    {
      hint: `Check the Procfile for a line like "web: COMMAND". To do without web, first run \`kith ps:scale web=0 -a ${app.name}\``,
    },
  );
}
