import type { App } from '../ledger/apps/app-types.ts';
import type { View } from '../ledger/view.ts';
import { PlatformError } from '../errors.ts';
import type { AppId } from '../ids.ts';
import { userResource, type UserResource } from './people/account.ts';
import { regionRef, STACK_NAME, stackRef, type NamedResource } from './stack.ts';
import { uuidOf } from '../lib/names/uuids.ts';
import { isoTime } from '../lib/text/iso-time.ts';
import { currentRelease } from '../ledger/releases/current-release.ts';
import { isKithServer } from '../lib/databases/servers.ts';
import { isIsolated } from '../ledger/apps/isolation.ts';

export type AppRef = { readonly id: string; readonly name: string };

export type AppResource = {
  readonly id: string;
  readonly name: string;
  readonly web_url: string;
  /** The URL on the local network, by multicast DNS. Absent if the responding host does not answer for that name. */
  readonly local_url?: string;
  /** The app's address for other devices. */
  readonly best_url: string;
  /** Present if the app has no web dynos, but serves pages in its host's network. It is then also `best_url`. */
  readonly direct_url?: string;
  /** Present for Kith's own database servers, which lists for people leave out. */
  readonly internal?: true;
  /** Present if `kith apps:copy` made the app. `of` is the original's id. */
  readonly copy?: { readonly of: string; readonly finished: boolean; readonly isolated: boolean };
  readonly git_url: string;
  readonly owner: UserResource;
  readonly region: NamedResource;
  readonly stack: NamedResource;
  readonly build_stack: NamedResource;
  readonly generation: NamedResource;
  readonly acm: boolean;
  readonly repo_size: number | null;
  readonly slug_size: number | null;
  readonly maintenance: boolean;
  readonly create_status: 'complete';
  readonly buildpack_provided_description: string | null;
  readonly created_at: string;
  readonly updated_at: string;
  readonly released_at: string | null;
  readonly archived_at: null;
  readonly internal_routing: boolean | null;
  readonly organization: NamedResource | null;
  readonly team: NamedResource;
  readonly space: (NamedResource & { readonly shield: boolean }) | null;
  readonly process_tier: 'production';
};

export function appRef(app: App): AppRef {
  return { id: app.id, name: app.name };
}

/**
 * @param urls the app's web and git URLs, as seen by the client
 * @param team the cluster, presented to Heroku's clients as the team that owns all apps
 */
export function appResource(
  app: App,
  urls: {
    readonly web: string;
    readonly local?: string | null;
    readonly best?: string;
    readonly direct?: string | null;
    readonly git: string;
  },
  team: NamedResource,
): AppResource {
  const release = currentRelease(app);
  const stack = stackRef(runningStack(app));
  return {
    id: app.id,
    name: app.name,
    web_url: urls.web,
    ...(urls.local == null ? {} : { local_url: urls.local }),
    best_url: urls.best ?? urls.web,
    ...(urls.direct == null ? {} : { direct_url: urls.direct }),
    ...(isKithServer(app) && { internal: true }),
    ...(app.copy && { copy: { of: app.copy.of, finished: app.copy.isFinished, isolated: isIsolated(app) } }),
    git_url: urls.git,
    owner: userResource(app.owner),
    region: regionRef(),
    stack,
    build_stack: app.stack === null ? stack : stackRef(app.stack),
    generation: { id: uuidOf('generation', 'cedar'), name: 'cedar' },
    acm: app.acm.on,
    repo_size: null,
    slug_size: release?.slug?.bytes ?? null,
    maintenance: app.maintenance,
    create_status: 'complete',
    buildpack_provided_description: release?.slug?.buildpack ?? null,
    created_at: isoTime(app.createdAt),
    updated_at: isoTime(app.updatedAt),
    released_at: release === undefined ? null : isoTime(release.createdAt),
    archived_at: null,
    internal_routing: null,
    organization: null,
    team,
    space: null,
    process_tier: 'production',
  };
}

/** Finds a live app by id or displayed name. */
export function findApp(view: View, idOrName: string): App | null {
  const app = view.apps.get(view.names.get(idOrName) ?? (idOrName as AppId));
  return app === undefined || app.destroyed ? null : app;
}

export function mustFindApp(view: View, idOrName: string): App {
  const app = findApp(view, idOrName);
  if (app !== null) return app;
  throw new PlatformError('not_found', `Couldn't find the app "${idOrName}".`, {
    resource: 'app',
    missing: idOrName,
    hint: 'List apps with `kith apps`',
  });
}

/** Apps that are not destroyed, sorted by name. */
export function liveApps(view: View): readonly App[] {
  return [...view.apps.values()].filter((app) => !app.destroyed).sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The stack of the app's current release. */
export function runningStack(app: App): string {
  return currentRelease(app)?.slug?.stack ?? STACK_NAME;
}
