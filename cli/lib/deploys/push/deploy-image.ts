import type { ImageDeployBody } from '../../../../src/api/endpoints/images.ts';
import type { AppPath } from '../../../../src/api/client.ts';
import type { Context } from '../../line/context.ts';
import { followDeploy, type Deployed } from './deploy-source.ts';

/**
 * Has the cluster pull and release an image, and streams the output.
 * @param appPath `/apps/NAME`
 */
export async function deployImage(
  context: Context,
  appPath: AppPath,
  body: ImageDeployBody,
): Promise<Deployed> {
  const started = await context.api.post(`/kith${appPath}/image/deploys`, body);
  return followDeploy(context, appPath, started);
}
