import { z } from 'zod';
import { jsonOrNull } from '../../../../../src/lib/text/json-or-null.ts';
import type { ConfigVars } from '../../config-vars.ts';
import { MARKER_VAR } from '../../../../../src/lib/settings/compose-marker.ts';

/** Names the volume whose first files are being copied. No other existing volume is filled. */
export const COPYING_VAR = 'KITH_COMPOSE_COPYING';

/** The format of the last change to a new project's defaults. */
const EDITION = 14;

const names = z.array(z.string()).default([]);
const installation = z.object({
  entry: z.string(),
  url: z.string().nullable(),
  mirror: z.string().nullable(),
  answers: z.record(z.string(), z.string()).optional(),
});

const volumeRecord = z.object({
  key: z.string(),
  inner: z.array(z.object({ at: z.string(), service: z.string(), name: z.string() })),
  /** Whether a service could ever write to the volume. */
  isWritten: z.boolean(),
  /** Of the folder that was last copied. */
  digest: z.string().nullable(),
});

/** Records what the file set. Only these things are removed when they leave the file. */
const marker = z.object({
  project: z.string(),
  service: z.string(),
  type: z.enum(['web', 'worker']),
  catalogue: installation.optional(),
  /** Absent in a service that was created before format 10. It never changes. */
  edition: z.number().optional(),
  /** The keys of wishes. */
  granted: z.array(z.string()).optional(),
  declined: z.array(z.string()).optional(),
  /** Fingerprints. */
  privileges: z.array(z.string()).optional(),
  /** The position in the order of starting. */
  depth: z.number().default(0),
  /** Fingerprints of the values. */
  config: z.record(z.string(), z.string()).default({}),
  /** The origins that Kith has put into this app's config, by service. `kith doctor` reads them. */
  urls: z.record(z.string(), z.string()).optional(),
  settings: names,
  files: names,
  networks: z.array(z.string()).optional(),
  volumes: names,
  /** The paths of shared mounts. */
  shares: names,
  /** What each of the app's volumes stands for, by name. */
  sources: z.record(z.string(), volumeRecord).default({}),
  images: names,
  published: z.array(z.string()).optional(),
  /** Whom the file lets each of those admit, if it says so. */
  portAllows: z.record(z.string(), z.string()).optional(),
  rules: z.record(z.string(), z.string()).optional(),
  /** Keys of `rules` that an unfinished run may have changed. */
  changingRules: z.array(z.string()).optional(),
  check: z.string().nullable().default(null),
  pinned: z.boolean().default(false),
  /** Changes with the container and its mounts, so that such a change has a release to wait for. */
  shape: z.string().default(''),
});

export type Marker = z.output<typeof marker>;
export type VolumeRecord = z.output<typeof volumeRecord>;
/** The catalogue entry of a project, and the options that later updates keep. */
export type Installation = z.output<typeof installation>;

export function newMarker(fields: z.input<typeof marker>): Marker {
  return marker.parse({ edition: EDITION, ...fields });
}

export function markerOf(config: ConfigVars): Marker | null {
  return marker.safeParse(jsonOrNull(config[MARKER_VAR] ?? '')).data ?? null;
}
