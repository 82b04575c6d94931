import type { App } from '../apps/app-types.ts';
import { currentSlug } from '../releases/current-release.ts';
import type { View } from '../view.ts';
import { ignoresRules } from './port-access.ts';
import { portClaims } from './port-claims.ts';
import { AS_APP, EVERYONE, type PublishedPort } from './published-types.ts';

/** By the last part of the image's name, the inside ports that the catalogue made public at format 24. It never grows. */
const PUBLIC_PORTS: ReadonlyMap<string, number> = new Map([
  ['gitea', 22],
  ['minecraft-server', 25_565],
  ['qbittorrent', 6_881],
  ['syncthing', 22_000],
  ['wg-easy', 51_820],
]);

type EarlierPort = { readonly app: App; readonly port: PublishedPort; readonly allow: string };

/** The ports that still ignore their app's rules, with the `allow` that each would get today. A site's follow its office. */
export function earlierPorts(view: Pick<View, 'apps'>): readonly EarlierPort[] {
  return portClaims(view)
    .filter(({ app, port }) => app.ordered == null && ignoresRules(app, port))
    .map(({ app, port }) => {
      const [, program = ''] = /([^/:@]+)[^/]*$/.exec(currentSlug(app)?.origin?.image ?? '') ?? [];
      return {
        app,
        port,
        allow: PUBLIC_PORTS.get(program) === (port.inside ?? port.first) ? EVERYONE : AS_APP,
      };
    });
}
