import type { Context } from '../line/context.ts';
import type { ArgValues } from '../line/specs.ts';

export const SETTING_ARGS = {
  provider: { is: 'required', summary: 'a built-in provider (see `kith providers`)' },
  name: { is: 'required', summary: 'name of the setting' },
} as const;

/** A null value removes the setting. */
export async function changeSetting(
  { api, screen }: Context,
  { provider, name }: ArgValues<typeof SETTING_ARGS>,
  value: string | null,
): Promise<void> {
  await screen.finalStep(
    `${value === null ? 'Unsetting' : 'Setting'} ${name} of ${screen.paintErr.cyan(provider)}`,
    () => api.patch(`/kith/providers/${encodeURIComponent(provider)}`, { settings: { [name]: value } }),
  );
}
