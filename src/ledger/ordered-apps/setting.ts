import { z } from 'zod';
import type { AppId } from '../../ids.ts';
import { app, count, processType, text } from '../body-fields.ts';
import { containerSettings } from '../containers/container-bodies.ts';
import type { Container, FileAccess } from '../containers/container-types.ts';
import { privilege } from '../containers/privileges.ts';
import { appGroup } from '../groups/group-bodies.ts';
import type { AppGroup } from '../groups/group-types.ts';
import { checkSetting } from '../health-checks/check-bodies.ts';
import type { CheckSetting } from '../health-checks/check-types.ts';
import { jobSpec } from '../jobs/job-bodies.ts';
import type { JobSpec } from '../jobs/job-types.ts';
import type { Publication } from '../published-ports/published-types.ts';
import { hsts, httpsRedirect } from '../traffic/traffic-bodies.ts';
import type { Hsts, HttpsRedirect } from '../traffic/traffic-types.ts';

/** The value of each kind of setting. Comments name the key, which is empty if an app has only one such setting. */
export type SettingValues = {
  /** By process type, as are the next three. */
  readonly formation: { readonly quantity: number; readonly size: string; readonly isSingleton: boolean };
  readonly check: CheckSetting;
  readonly container: Required<Pick<Container, 'settings' | 'mayBeRoot' | 'privileges'>>;
  readonly port: number;
  /** By `TYPE:PATH`. In a ledger, `content` is the sealed value in base64. In an order, it is unsealed. */
  readonly file: FileAccess & { readonly bytes: number; readonly content: string };
  /** By `TYPE:PATH`. `volume` is a name. */
  readonly share: { readonly owner: AppId; readonly volume: string; readonly isReadOnly: boolean };
  /** By the volume's name. */
  readonly mount: { readonly process: string; readonly path: string };
  /** By `rangeKey`. */
  readonly published: Publication;
  /** By a hash of `jobKey`. */
  readonly job: JobSpec;
  /** By name, as is the next. */
  readonly rule: string;
  readonly feature: true;
  readonly redirect: HttpsRedirect;
  readonly hsts: Hsts;
  readonly autosleep: number | 'off' | 'auto';
  readonly group: AppGroup;
  readonly jobPause: true;
};

export type SettingKind = keyof SettingValues;

/** One thing about an app that is not part of its releases. A null value stands for the default. */
export type Setting = {
  readonly [Kind in SettingKind]: {
    readonly kind: Kind;
    readonly key: string;
    readonly value: SettingValues[Kind] | null;
  };
}[SettingKind];

export const setting: z.ZodType<Setting> = z.discriminatedUnion('kind', [
  shape('formation', z.object({ quantity: count, size: text(64), isSingleton: z.boolean() })),
  shape('check', checkSetting),
  shape(
    'container',
    z.object({ settings: containerSettings, mayBeRoot: z.boolean(), privileges: z.array(privilege) }),
  ),
  shape('port', count),
  shape('file', z.object({ mode: count, uid: count, gid: count, bytes: count, content: z.string() })),
  shape('share', z.object({ owner: app, volume: text(64), isReadOnly: z.boolean() })),
  shape('mount', z.object({ process: processType, path: text(1_024) })),
  shape(
    'published',
    z.object({
      protocol: z.enum(['tcp', 'udp']),
      first: count,
      count,
      type: processType,
      inside: count.nullable(),
      hasProxyProtocol: z.boolean(),
      allow: text(16_000).exactOptional(),
    }),
  ),
  shape('job', jobSpec),
  shape('rule', text(16_000)),
  shape('feature', z.literal(true)),
  shape('redirect', httpsRedirect),
  shape('hsts', hsts),
  shape('autosleep', z.union([count, z.enum(['off', 'auto'])])),
  shape('group', appGroup),
  shape('jobPause', z.literal(true)),
]);

export function settingId({ kind, key }: Setting): string {
  return `${kind} ${key}`;
}

/** The path in the key of a file or share. */
export function pathOfKey(key: string): string {
  return key.slice(key.indexOf(':') + 1);
}

function shape<Kind extends SettingKind, Value extends z.ZodType>(kind: Kind, value: Value) {
  return z.object({ kind: z.literal(kind), key: text(2_000), value: z.nullable(value) });
}
