/* The files that a dyno has in a pulled image's `VOLUME` before that path has a volume, as after an upgrade of Kith. */
import type { UnkeptDyno } from '../api/data/unkept.ts';
import { declaredBy, dynosOn, duePaths, hasFilesAt, mayKeepOn } from '../dynos/containers/plan-declared.ts';
import { PlatformError } from '../errors.ts';
import type { DynoFact } from '../facts.ts';
import type { PeerId, ProcessType } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import type { App } from '../ledger/apps/app-types.ts';
import type { View } from '../ledger/view.ts';
import { DISPOSABLE_VAR } from '../lib/reports/unkept-data.ts';
import { visibleText } from '../lib/text/visible-text.ts';
import { releaseOfType } from '../ledger/outcomes/resumed.ts';
import { hostOfPreviousRelease } from '../previous-release.ts';

type Apps = Pick<View, 'apps'>;
type AppType = { readonly app: App; readonly type: string };

/**
 * The paths whose files are sure to move into a volume at the type's next restart.
 * It cannot read `DISPOSABLE_VAR`, so compare it with what a dyno has reported, which leaves out disposable paths.
 */
export function movingPaths(view: Apps, peers: readonly PeerStatus[], of: AppType): readonly string[] {
  const [app, type] = [of.app, of.type as ProcessType];
  const release = releaseOfType(app, type);
  const paths = duePaths(app, type, declaredBy(release, type));
  if (paths.length === 0 || hostOfPreviousRelease(peers) !== undefined) return [];
  const isSure = (host: PeerStatus): boolean =>
    dynosOn(host, app.id, type).every(
      (dyno) =>
        mayKeepOn(view, app, type, host.peer) &&
        // A newer release may list other paths as disposable.
        (dyno.release === release?.id || !app.config.has(DISPOSABLE_VAR)),
    );
  return peers.every(isSure) ? paths : [];
}

/** Sets `moving` of each dyno. */
export function withMoving(
  view: Apps,
  peers: readonly PeerStatus[],
  dynos: readonly UnkeptDyno[],
): readonly UnkeptDyno[] {
  return dynos.map((dyno) => {
    const app = view.apps.get(dyno.app);
    if (app === undefined || dyno.index !== 1) return dyno;
    return { ...dyno, moving: movingPaths(view, peers, { app, type: dyno.type }) };
  });
}

/**
 * Guards a change that ties a process type to the host `to`. Its next dyno would get an empty volume there.
 * @param what such as `Cannot pin web of "blog"`
 * @throws PlatformError `conflict`
 */
export function mustStrandNoFiles(
  view: Apps,
  peers: readonly PeerStatus[],
  { app, type }: AppType,
  to: PeerId,
  what: string,
): void {
  const paths = movingPaths(view, peers, { app, type });
  const isNeeded = (dyno: DynoFact, path: string): boolean =>
    hasFilesAt(app, dyno, path) &&
    (!app.config.has(DISPOSABLE_VAR) || dyno.unkept?.some(({ folder }) => folder === path) === true);
  const holders = peers.flatMap((host) => {
    const path = paths.find((each) => dynosOn(host, app.id, type).some((dyno) => isNeeded(dyno, each)));
    return path === undefined ? [] : { host, path };
  });
  const [holder] = holders;
  if (holder === undefined || holders.some(({ host }) => host.peer === to)) return;
  const { verdict, facts } = holder.host;
  const path = `"${visibleText(holder.path)}"`;
  throw new PlatformError(
    'conflict',
    `${what}: ${type} has files in its image's VOLUME ${path} on "${facts?.name}", and they have no volume yet`,
    {
      hint:
        verdict === 'alive'
          ? `Run \`kith ps:restart ${type} -a ${app.name}\`, which moves them into a volume. Then move that volume: see \`kith help volumes:move\``
          : `Wait until that host answers. To go on without the files, add ${path} to the config var ${DISPOSABLE_VAR} of "${app.name}"`,
    },
  );
}
