import type { ContainerSettings } from './container-types.ts';

/** The settings that users chose. A migration's `tunnel=false` holds only in its own cluster, and for a checked VPN. */
export function withoutGuess<Settings extends ContainerSettings>(settings: Settings): Settings {
  if (settings.isTunnelGuessed !== true) return settings;
  const { needsTunnel: _, isTunnelGuessed: __, ...chosen } = settings;
  return chosen as Settings;
}
