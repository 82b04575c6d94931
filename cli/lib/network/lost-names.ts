import { MARKER_VAR } from '../../../src/lib/settings/compose-marker.ts';
import type { Context } from '../line/context.ts';

/** Warns of config vars that still contain a hostname that the app has just lost. */
export async function warnOfLostNames(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  app: string,
  hostnames: readonly string[],
): Promise<void> {
  if (screen.isJson) return;
  // The change has succeeded, and not everyone who may make it can read config vars.
  const config = await api.get(`/apps/${encodeURIComponent(app)}/config-vars`).catch(() => null);
  if (config === null) return;
  const keys = Object.entries(config)
    .filter(
      ([key, value]) =>
        key !== MARKER_VAR && value.split(/[^\w.@-]/).some((word) => hostnames.includes(word)),
    )
    .map(([key]) => key);
  if (keys.length === 0) return;
  const step =
    MARKER_VAR in config ? 'Run `kith doctor` to see how to change it' : `See \`kith config -a ${app}\``;
  screen.warn(`The app's old address is still in ${keys.join(', ')}, so its links may fail. ${step}`);
}
