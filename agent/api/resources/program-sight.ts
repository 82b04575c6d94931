import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { ProgramSight } from '../../../src/monitoring/problems/sight.ts';
import type { Api } from '../api.ts';

export function programSight(api: Api): ProgramSight {
  return {
    urlsOf: (app) => ({
      name: app.name,
      web_url: api.webUrl(app),
      local_url: api.localUrl(app) ?? undefined,
      best_url: api.bestUrl(app),
    }),
    configVar: (app, key) => configVar(api, app, key),
  };
}

function configVar({ localPeer }: Api, app: App, key: string): string | null {
  const sealed = app.config.get(key)?.value ?? null;
  try {
    return sealed === null ? null : localPeer.open(app.id, key, sealed);
  } catch {
    // A host that lacks the key must still give its diagnosis.
    return null;
  }
}
