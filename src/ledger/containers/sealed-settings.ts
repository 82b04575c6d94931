import { isSealed, referencesIn } from '../../lib/settings/sealed-words.ts';
import type { App } from '../apps/app-types.ts';

/** The config vars that the app's entrypoints and health checks refer to. */
export function settingReferences({ containers, checks }: App): readonly string[] {
  const entrypoints = containers.values().map(({ settings }) => settings.entrypoint ?? []);
  const probes = checks
    .values()
    .map((check) => (check !== 'off' && check.probe?.tag === 'command' ? [check.probe.command].flat() : []));
  return [...entrypoints, ...probes].filter(isSealed).flat().flatMap(referencesIn);
}
