import { appCopyEndpoints } from '../../../src/api/endpoints/app-copies.ts';
import { route } from '../router.ts';
import type * as Steps from './app-copy-steps.ts';

const steps = (): Promise<typeof Steps> => import('./app-copy-steps.ts');

export const appCopyRoutes = [
  route(appCopyEndpoints.create, async (request, { name }) => (await steps()).createCopy(request, name)),
  route(appCopyEndpoints.release, async (request, body) =>
    (await steps()).copyRelease(request, body.release_command),
  ),
  route(appCopyEndpoints.volume, async (request, from) => (await steps()).copyVolume(request, from)),
  route(appCopyEndpoints.addon, async (request, { addon }) => (await steps()).copyAddon(request, addon)),
  route(appCopyEndpoints.finish, async (request) => (await steps()).finishCopy(request)),
];
