import type { VNode } from 'preact';
import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { OpenLink } from '../app/open-link.tsx';
import { Icon } from '../icons/icon.tsx';
import { counted } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { appLink, projectLink } from '../lib/route.ts';
import { Badge } from '../parts/basics.tsx';
import { stateOfAll, type AppGroup } from './group-apps.ts';
import { UndoErrors } from '../app/undo-errors.tsx';
import { servingDynos } from '../lib/health.ts';

type Props = { readonly groups: readonly AppGroup[]; readonly peers: readonly PeerResource[] };

export function Tiles({ groups, peers }: Props): VNode {
  const mayUpdate = groups.some(({ apps }) =>
    apps.some(({ image, may }) => image !== undefined && may.deploy),
  );
  const updates = useResource(mayUpdate ? '/kith/updates' : null, {
    everyMs: 60_000,
    firstPausesMs: [5_000],
  });
  const outdated = new Set(
    updates.data?.flatMap(({ apps, available }) => (available ? apps.map(({ id }) => id) : [])),
  );
  return (
    <ul class="tiles">
      {groups.map(({ id, name, apps }) => (
        <li key={id} class="card tile">
          <Icon name={name} apps={apps} />
          <div>
            <a class="name" href={apps.length > 1 ? projectLink(name) : appLink(name)}>
              {name}
            </a>
            <p class="row">
              <Badge state={stateOfAll(apps)} />
              {apps.map(
                (app) =>
                  app.failed_release?.fallback.current &&
                  servingDynos(app, peers).length > 0 && (
                    <small key={app.id} class="muted">
                      {apps.length > 1 && `${app.name} `}
                      {app.release} still serves
                    </small>
                  ),
              )}
              {apps.length > 1 && <small class="muted">{counted(apps.length, 'service')}</small>}
              {apps.some((app) => outdated.has(app.id)) && <small class="muted">update available</small>}
            </p>
            <UndoErrors apps={apps} />
          </div>
          <OpenLink apps={apps} />
        </li>
      ))}
    </ul>
  );
}
