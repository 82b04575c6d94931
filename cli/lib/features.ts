import type { Context } from './line/context.ts';

export async function setFeature(context: Context, name: string, enabled: boolean): Promise<void> {
  const { api, screen } = context;
  const path = await context.appPath(`/features/${encodeURIComponent(name)}`);
  await screen.finalStep(
    `${enabled ? 'Enabling' : 'Disabling'} ${name} for ${screen.app(await context.app())}`,
    () => api.patch(path, { enabled }),
  );
}
