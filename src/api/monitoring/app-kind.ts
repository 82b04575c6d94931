import { isKithServer } from '../../lib/databases/servers.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import { COMPLETED_VAR } from '../../lib/settings/compose-marker.ts';
import type { FoundProject } from '../projects/find-projects.ts';
import type { AppOverview } from './overview.ts';
import { imageVersion } from '../../ledger/images/image-version.ts';

/** What the dashboard needs to group apps into tiles, and to choose their icons. */
export function appKind(
  app: App,
  projects: readonly FoundProject[],
): Pick<AppOverview, 'project' | 'image' | 'image_version' | 'database_server'> {
  const project = projects.find(({ services }) => services.some((each) => each.app.id === app.id));
  const slug = runningImage(app);
  return {
    ...(project && {
      project: {
        name: project.name,
        ...(project.entry !== null && { entry: project.entry }),
        ...(app.config.get(COMPLETED_VAR)?.value != null && { completed: true }),
      },
    }),
    ...(slug && { image: slug.origin.image, image_version: imageVersion(slug.origin) }),
    ...(isKithServer(app) && { database_server: true }),
  };
}
