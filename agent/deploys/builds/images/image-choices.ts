import {
  BUILDER_SETTING,
  builderWish,
  type BuilderWish,
} from '../../../../src/deploys/builds/builder-wish.ts';
import { portOf } from '../../../../src/dynos/containers/image-defaults.ts';
import type { ProcessType } from '../../../../src/ids.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { registryWay } from '../../lib/registry-way.ts';
import { RegistrySession } from '../../lib/registry-session.ts';
import { RemoteImage } from '../../lib/remote-image.ts';
import type { CompleteJob } from './complete-base.ts';
import { readAppFile } from '../app-tree.ts';
import type { BaseJob } from './base-images.ts';
import type { ChoiceJob } from '../../../../src/deploys/builds/choose-builder.ts';

/** What the ledger decides about a Dockerfile build. */
export type ImageChoices = Pick<BaseJob, 'loginFor'> &
  Pick<CompleteJob, 'openRemote'> & {
    readonly builder: BuilderWish;
    readonly usesExposedPort: boolean;
    /** The port that the user chose for `web`. */
    readonly ownPort: number | null;
    readonly containers: App['containers'];
    readonly config: ReadonlyMap<string, string>;
  };

export async function imageChoices(
  localPeer: Pick<LocalPeer, 'view' | 'open' | 'peers'>,
  { app, request, variantOf }: ChoiceJob,
  appDir: string,
  config: ReadonlyMap<string, string>,
): Promise<ImageChoices> {
  // Heroku ignores EXPOSE. A variant must listen where its slug does.
  const usesExposedPort =
    variantOf === undefined
      ? (await readAppFile(appDir, 'heroku.yml')) === null
      : variantOf.isForDocker === true || variantOf.webPort !== undefined;
  return {
    builder: builderWish(config.get(BUILDER_SETTING)),
    usesExposedPort,
    ownPort:
      app.containers.get('web' as ProcessType)?.settings.port ??
      (usesExposedPort ? portOf(config.get('PORT')) : null),
    containers: app.containers,
    config,
    openRemote: (name) => {
      const way = registryWay(localPeer, request.user, name.host);
      return new RemoteImage(
        new RegistrySession({ way, rules: { allowed: localPeer.view().allowedNetworks } }),
        name,
      );
    },
    loginFor: (host) => {
      const { login, owner } = registryWay(localPeer, request.user, host);
      return login && { ...login, isShared: owner === null };
    },
  };
}
