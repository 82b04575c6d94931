import { notFound } from '../errors.ts';
import type { App } from '../ledger/apps/app-types.ts';
import { uuidOf } from '../lib/names/uuids.ts';
import { isoTime } from '../lib/text/iso-time.ts';
import { ONE_ARCHITECTURE } from '../lib/settings/one-architecture.ts';
import { OPEN_COPY } from '../ledger/apps/isolation.ts';

/** Features that can be enabled per app. */
export const FEATURES = [
  {
    name: 'log-runtime-metrics',
    display_name: 'Log Runtime Metrics',
    description: "Log each dyno's memory use and load every 20 seconds",
  },
  {
    name: 'http-session-affinity',
    display_name: 'HTTP Session Affinity',
    description: "Send each browser's requests to the same web dyno",
  },
  {
    name: ONE_ARCHITECTURE,
    display_name: 'One Architecture',
    description: 'Run each release only on the architecture for which it was deployed',
  },
  {
    name: OPEN_COPY,
    display_name: 'Open Copy',
    description: "End this copy's isolation, so that it can reach its original's data and run without Docker",
  },
] as const;

export function featuresOf({ copy }: App): readonly (typeof FEATURES)[number][] {
  return FEATURES.filter(({ name }) => name !== OPEN_COPY || copy !== undefined);
}

export type FeatureResource = ReturnType<typeof featureResource>;

export function featureResource(app: App, feature: (typeof FEATURES)[number]) {
  return {
    id: uuidOf('app-feature', feature.name),
    ...feature,
    enabled: app.features.has(feature.name),
    // The Heroku CLI lists the state `general` under `features`, and all others under `labs`.
    state: feature.name === 'http-session-affinity' ? 'general' : 'beta',
    doc_url: null,
    feedback_email: null,
    created_at: isoTime(app.createdAt),
    updated_at: isoTime(app.updatedAt),
  };
}

export function mustFindFeature(app: App, idOrName: string): (typeof FEATURES)[number] {
  const found = featuresOf(app).find(
    ({ name }) => name === idOrName || uuidOf('app-feature', name) === idOrName,
  );
  if (found !== undefined) return found;
  throw notFound(
    'app_feature',
    `Couldn't find the feature "${idOrName}" of "${app.name}".`,
    `Available features: ${featuresOf(app)
      .map(({ name }) => `"${name}"`)
      .join(', ')}`,
  );
}
