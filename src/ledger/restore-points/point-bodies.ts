import { z } from 'zod';
import type { BackupId, ReleaseId, VolumeId } from '../../ids.ts';
import {
  addon,
  app,
  blob,
  count,
  matching,
  name,
  opId,
  peer,
  processType,
  text,
  user,
  UUID,
  type BodySchemas,
} from '../body-fields.ts';
import { containerSettings } from '../containers/container-bodies.ts';
import { checkSetting } from '../health-checks/check-bodies.ts';
import { JOB_STAGES, POINT_OUTCOMES, POINT_REASONS, type DataId, type PointBody } from './point-types.ts';

const head = z.object({
  id: name,
  number: count,
  apps: z.array(app),
  reason: z.enum(POINT_REASONS),
  user,
  at: count,
  revision: name.nullable(),
  to: name.nullable(),
  isEmpty: z.literal(true).exactOptional(),
});

const job = head.extend({
  stage: z.enum(JOB_STAGES),
  holds: z.boolean(),
  caches: z.array(name),
  staysStopped: z.boolean(),
  isUnattended: z.literal(true).exactOptional(),
  only: z.array(matching<DataId>(UUID)).exactOptional(),
  servers: z.array(app).exactOptional(),
  peer: peer.exactOptional(),
  error: text(1_000).nullable(),
});

const point = head.extend({
  outcome: z.enum(POINT_OUTCOMES),
  release: matching<ReleaseId>(/^\w{1,200}$/).nullable(),
  types: z.array(
    z.object({
      type: processType,
      quantity: count,
      settings: containerSettings,
      check: checkSetting.nullable(),
    }),
  ),
  volumes: z.array(
    z.object({
      volume: matching<VolumeId>(UUID),
      mount: z.object({ type: processType, path: text(1_024) }).nullable(),
      backup: matching<BackupId>(/^\w{1,200}$/).nullable(),
      run: opId.exactOptional(),
    }),
  ),
  databases: z.array(z.object({ addon, archive: blob, bytes: count })),
});

export const pointBodies: BodySchemas<PointBody> = {
  'point.job': z.object({ app, job }),
  'point.set': z.object({ app, id: name, point: point.nullable() }),
};
