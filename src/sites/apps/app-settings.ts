import { z } from 'zod';
import type { AddonId, ReleaseId } from '../../ids.ts';
import { addon, configKey, matching, name, text } from '../../ledger/body-fields.ts';
import { setting, type Setting } from '../../ledger/ordered-apps/setting.ts';
import { isPlainPath } from '../../lib/limits/mount-paths.ts';

/** An attachment at the office. Apps that share the add-on `id` there also share one at each site. */
export type OrderedAddon = {
  readonly id: AddonId;
  /** `SERVICE:PLAN` */
  readonly plan: string;
  readonly as: string;
  readonly namespace: string | null;
  /** Sealed and in base64 while frozen, and JSON in an order. */
  readonly options: string;
};

/** What a site needs besides an app's slug and config vars. */
export type AppSettings = {
  readonly settings: readonly Setting[];
  readonly addons: readonly OrderedAddon[];
  readonly volumes: readonly string[];
  /** The volumes that were made from a dyno's files, if any. See `Volume.links`. */
  readonly kept?: readonly { readonly name: string; readonly links: readonly string[] }[];
};

/** An office's app at one moment, as plain JSON. The release supplies the slug and the values of `vars`. */
export type FrozenApp = AppSettings & { readonly release: ReleaseId; readonly vars: readonly string[] };

export const appSettings = z.object({
  settings: z.array(setting).max(10_000),
  addons: z
    .array(z.object({ id: addon, plan: name, as: name, namespace: name.nullable(), options: z.string() }))
    .max(100),
  volumes: z.array(name).max(100),
  kept: z
    .array(z.object({ name, links: z.array(text(1_000).refine(isPlainPath)).max(100) }))
    .max(100)
    .exactOptional(),
});

export const frozenApp: z.ZodType<FrozenApp> = appSettings.extend({
  release: matching<ReleaseId>(/^[a-z2-7]{52}$/),
  vars: z.array(configKey),
});
