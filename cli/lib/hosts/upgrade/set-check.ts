import type { Context } from '../../line/context.ts';

export async function setCheck(context: Context, check: boolean): Promise<void> {
  const { api, screen } = context;
  await screen.finalStep(`Turning the daily check for releases ${check ? 'on' : 'off'}`, () =>
    api.patch('/kith/upgrade', { check }),
  );
}
