import { get, json } from '../endpoint.ts';
import type { DynoSizeResource } from '../dynos/dyno-sizes.ts';
import type { RegionResource, StackResource } from '../stack.ts';

/** Resources that do not depend on an app. */
export const catalogEndpoints = {
  health: get('/health', {
    title: "Check the agent's health",
    needs: 'nothing',
    result: json<{ readonly ok: boolean; readonly fault?: string }>(),
  }),
  dynoSizes: get('/dyno-sizes', {
    title: 'List dyno sizes',
    needs: 'user',
    result: json<readonly DynoSizeResource[]>(),
  }),
  stacks: get('/stacks', { title: 'List stacks', needs: 'user', result: json<readonly StackResource[]>() }),
  regions: get('/regions', {
    title: 'List regions',
    needs: 'user',
    result: json<readonly RegionResource[]>(),
  }),
  region: get('/regions/:region', { title: 'Show a region', needs: 'user', result: json<RegionResource>() }),
};
