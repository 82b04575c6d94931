import { z } from 'zod';
import type { AppId } from '../../ids.ts';
import type { LinkPart } from '../../interfaces/site-links.ts';
import { app, configKey, count, text } from '../../ledger/body-fields.ts';
import { shipment, type Shipment } from '../files/shipment.ts';
import { appSettings, type AppSettings } from './app-settings.ts';

export const SITE_APPS_MAX = 200;
export const REASON_CHARS_MAX = 500;

/** All ids are the office's. */
export type AppOrder = AppSettings & {
  readonly app: AppId;
  readonly name: string;
  /** Stands for the slug and the settings. A site tries each pair of `version` and `config` once. */
  readonly version: string;
  /** The release's label at the office, such as `v7`. */
  readonly release: string;
  readonly slug: Shipment;
  readonly config: Readonly<Record<string, string>>;
  /** Stands for the site's own vars, if it has any. Its report repeats this, to show that they have arrived. */
  readonly varsMark?: string | undefined;
  /** How often an admin has retried the rollout. */
  readonly retries?: number | undefined;
  /** A cron expression for the times at which the site may switch. */
  readonly at: string | null;
  /** Overrides the whole order's `strict`. */
  readonly strict?: boolean | undefined;
};

/** See docs/sites/apps.md. */
export const APP_STATES = [
  'preparing',
  'waiting',
  'releasing',
  'live',
  'crashing',
  'failed',
  'changed',
  'off',
] as const;

const CODES = ['ordered', 'own', 'stuck'] as const;

export type AppReport = Pick<AppOrder, 'app' | 'version' | 'release' | 'varsMark'> & {
  readonly state: (typeof APP_STATES)[number];
  /** The office's label of the release that the site runs. Null if it runs none, or a local one. */
  readonly running: string | null;
  /**
   * `own`: see `own-code.ts`. `stuck`: this order has failed, and the site does not go back unasked.
   */
  readonly code?: (typeof CODES)[number] | undefined;
  readonly reason: string | null;
};

export type AppsOrder = {
  readonly apps: readonly AppOrder[];
  /** How the ids of the office's other deployed apps begin. No order may adopt their data. */
  readonly others?: readonly string[] | undefined;
  /** The office has `check-releases` on. */
  readonly checks?: boolean | undefined;
  /** The site does not go back from a failed release that may have converted the files of a volume. */
  readonly strict?: boolean | undefined;
};
export type AppsReport = { readonly apps: readonly AppReport[] };

const subject = { app, version: text(100), release: text(40), varsMark: text(100).optional() };
const appOrder = appSettings.extend({
  ...subject,
  name: text(64),
  slug: shipment,
  config: z.record(configKey, z.string()),
  retries: count.optional(),
  at: text(200).nullable(),
  strict: z.boolean().optional(),
});
const appReport = z.object({
  ...subject,
  state: z.enum(APP_STATES),
  running: text(40).nullable(),
  code: z.enum(CODES).optional(),
  reason: text(REASON_CHARS_MAX).nullable(),
});

/** A site stops the dynos of an app that its order no longer lists. */
export const APPS_PART: LinkPart<AppsOrder, AppsReport> = {
  name: 'apps',
  purposes: ['apps'],
  order: z.object({
    apps: z.array(appOrder).max(SITE_APPS_MAX),
    others: z.array(text(36)).optional(),
    checks: z.boolean().optional(),
    strict: z.boolean().optional(),
  }),
  report: z.object({ apps: z.array(appReport).max(SITE_APPS_MAX) }),
};
