import type { App } from '../../ledger/apps/app-types.ts';
import { RELEASE_TYPE } from '../../ledger/releases/release-status.ts';
import type { View } from '../../ledger/view.ts';
import { mountedBy } from '../../ledger/volumes/shares.ts';

/** Warns of the app's volumes that its release command lacks. A migration of their files would succeed without effect. */
export function releaseVolumeWarnings(view: View, app: App): readonly string[] {
  const mounted = new Set(mountedBy(view, app, RELEASE_TYPE).map(({ volume }) => volume?.id));
  return [...app.volumes.values()].flatMap(({ id, name, mount }) =>
    mount === null || mounted.has(id)
      ? []
      : [
          `The release command does not get the volume "${name}", so its writes to ${mount.path} are lost.`,
          `Migrate those files when ${mount.type} starts. With Docker, you can instead run: kith volumes:share ${name} ${RELEASE_TYPE}:${mount.path} -a ${app.name}`,
        ],
  );
}
