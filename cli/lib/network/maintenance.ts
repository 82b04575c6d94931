import type { Context } from '../line/context.ts';

export async function setMaintenance(context: Context, maintenance: boolean): Promise<void> {
  const { api, screen } = context;
  const app = await context.app();
  const path = await context.appPath();
  await screen.finalStep(
    `${maintenance ? 'Enabling' : 'Disabling'} maintenance mode for ${screen.app(app)}`,
    () => api.patch(path, { maintenance }),
  );
}
