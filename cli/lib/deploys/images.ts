import type { ImageResource } from '../../../src/api/deploys/image.ts';
import { parseRegistryHost } from '../../../src/lib/names/image-name.ts';
import { UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import type { FlagSpecs } from '../line/specs.ts';

export const BACKUP_FLAGS = {
  'backup-first': {
    kind: 'boolean',
    summary: "run the app's backup schedules before each new image (admins only)",
  },
  'no-backup-first': { kind: 'boolean', summary: 'save no backup or restore point before new images' },
} as const satisfies FlagSpecs;

export const ONE_APP_FLAGS = {
  app: { short: 'a', value: 'APP', summary: 'only this app (default: all apps)' },
} as const satisfies FlagSpecs;

export const NO_IMAGES = 'No app runs an image from a registry. Deploy one with `kith deploy IMAGE -a APP`.';

/** Reads the flags `--NAME` and `--no-NAME`. Undefined if neither is given. */
export function onOrOff<Name extends string>(
  flags: Readonly<Record<NoInfer<Name | `no-${Name}`>, boolean>>,
  name: Name,
): boolean | undefined {
  const [isOn, isOff] = [flags[name], flags[`no-${name}`]];
  if (isOn && isOff) throw new UsageError(`Use either --${name} or --no-${name}`);
  return isOn || isOff ? isOn : undefined;
}

export async function listImages(
  api: Context['api'],
  app: string | undefined,
): Promise<readonly ImageResource[]> {
  if (app === undefined) return api.get('/kith/images');
  return [await api.get(`/kith/apps/${encodeURIComponent(app)}/image`)];
}

export function describeUpdates({ auto_update, back_up_first }: ImageResource): string {
  return `${auto_update ? 'automatic' : 'manual'}${back_up_first ? ', after a backup' : ''}`;
}

export function registryPath(host: string, isShared: boolean): `/kith/${'shared-' | ''}registries/${string}` {
  return `/kith/${isShared ? 'shared-' : ''}registries/${encodeURIComponent(parseRegistryHost(host))}`;
}
