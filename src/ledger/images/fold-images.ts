import type { AppFold, ClusterFold } from '../area.ts';
import { writtenBy } from '../register.ts';
import type { ImageBody } from './image-types.ts';
import { registryKey } from './registries.ts';

type BodyOf<Kind> = Extract<ImageBody, { kind: Kind }>;

export const foldRegistry: ClusterFold<BodyOf<'image.registry'>> = (
  { registries },
  op,
  { host, owner, access },
) => {
  const key = registryKey({ host, owner });
  return {
    registries: new Map(registries).set(
      key,
      writtenBy(op, registries.get(key), access && { host, owner, ...access }),
    ),
  };
};

export const foldUpdates: AppFold<BodyOf<'image.updates'>> = (app, op, { updates }) =>
  app.set({ imageUpdates: writtenBy(op, app.state.imageUpdates, updates && { ...updates, op: op.id }) });

export const foldTrial: AppFold<BodyOf<'image.trial'>> = (app, op, { trial }) =>
  app.set({ imageTrial: writtenBy(op, app.state.imageTrial, trial) });
