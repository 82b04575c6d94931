import { z } from 'zod';
import { get, json, patch } from '../endpoint.ts';
import type { FeatureResource } from '../feature.ts';
import { flag } from '../fields.ts';

export const featureEndpoints = {
  list: get('/apps/:app/features', {
    title: 'List app features',
    needs: 'view',
    result: json<readonly FeatureResource[]>(),
  }),
  info: get('/apps/:app/features/:feature', {
    title: 'Show a feature',
    needs: 'view',
    result: json<FeatureResource>(),
  }),
  update: patch('/apps/:app/features/:feature', {
    title: 'Enable or disable a feature',
    needs: 'operate',
    body: z.object({ enabled: flag }),
    result: json<FeatureResource>(),
  }),
};
