import { z } from 'zod';
import { ApiError } from '../../../line/cli-error.ts';
import type { SourceAddon, SourceApp, SourceData } from '../source.ts';
import type { PlatformApi } from './platform-api.ts';
import * as shape from './resources.ts';
import { orAbsent } from '../../../api/or-absent.ts';

/** Returns null for a service that Kith lacks. */
export type DataOf = (addon: {
  readonly id: string;
  readonly service: string;
  readonly url: URL | null;
}) => SourceData | null;

export type PlatformApp = {
  /** Everything that Heroku and Kith describe in the same way. */
  readonly common: SourceApp;
  readonly app: shape.App;
  /** Newest first. */
  readonly releases: readonly shape.Release[];
  readonly slug: shape.Slug | null;
};

const RELEASES = { range: 'version ..; order=desc, max=1000', limit: 1_000 };

export async function listApps(api: PlatformApi, team: string | null): Promise<readonly string[]> {
  const apps = await api.get(
    team === null ? '/apps' : `/teams/${encodeURIComponent(team)}/apps`,
    shape.named.array(),
  );
  return apps.map(({ name }) => name).sort();
}

export async function readPlatformApp(api: PlatformApi, name: string, dataOf: DataOf): Promise<PlatformApp> {
  const app = await api.get(`/apps/${encodeURIComponent(name)}`, shape.app);
  const reader = new AppReader(api, app);
  const vars = Object.entries(await api.get(`${reader.path}/config-vars`, shape.config));
  const config = Object.fromEntries(vars.flatMap(([key, value]) => (value === null ? [] : [[key, value]])));
  const releases = await api.get(`${reader.path}/releases`, shape.release.array(), RELEASES);
  const slugId = releases.find(({ current }) => current)?.slug?.id;
  const slug =
    slugId === undefined ? null : await orAbsent(api.get(`${reader.path}/slugs/${slugId}`, shape.slug));
  const common: SourceApp = {
    id: app.id,
    name: app.name,
    stack: app.stack.name,
    isInMaintenance: app.maintenance,
    hasAutomaticCertificates: app.acm === true,
    config,
    ...(await reader.lists()),
    pipeline: await reader.pipeline(),
    addons: await reader.addons(config, dataOf),
    releases: releases.toReversed().map(({ version, created_at, user, description, status }) => ({
      version,
      at: created_at,
      user: user?.email ?? '',
      description: status === 'failed' ? `${description} (failed)` : description,
    })),
    unmatched: await reader.unmatched(),
    volumes: [],
    jobs: [],
    code: [],
    settings: [],
  };
  return { common, app, releases, slug };
}

/** Whether the user's role or the app's generation does not offer a resource. */
export function isWithheld(error: unknown): error is ApiError {
  return (
    error instanceof ApiError && [403, 404, 410, 422].includes(error.status) && error.id !== 'two_factor'
  );
}

/** A namespace names a connection pool, a follower or a restricted login, which may not be able to dump everything. */
function indirectness({ namespace }: shape.Attachment): number {
  if (namespace == null || namespace === 'credential:default') return 0;
  return /^connection-pooling|proxy:true|pool:(?!leader\b)/.test(namespace) ? 2 : 1;
}

class AppReader {
  readonly path: string;
  readonly #api: PlatformApi;
  readonly #app: shape.App;
  readonly #unmatched: string[] = [];

  constructor(api: PlatformApi, app: shape.App) {
    this.#api = api;
    this.#app = app;
    this.path = `/apps/${app.id}`;
  }

  async lists(): Promise<
    Pick<SourceApp, 'formation' | 'buildpacks' | 'domains' | 'drains' | 'collaborators' | 'features'>
  > {
    const formation = await this.#api.get(`${this.path}/formation`, shape.formation.array());
    const domains = await this.#api.get(`${this.path}/domains`, shape.domain.array());
    const buildpacks = await this.#list('buildpack-installations', shape.buildpack);
    const drains = await this.#list('log-drains', shape.drain);
    for (const { addon } of drains.filter((each) => each.addon != null))
      this.#unmatched.push(
        `The add-on ${addon?.name} gets no logs from here. If it offers a drain URL, use \`kith drains:add URL -a APP\``,
      );
    return {
      formation: formation
        .filter(({ type }) => type !== 'release')
        .map(({ type, quantity, size, dyno_size }) => ({
          type,
          quantity,
          size: dyno_size?.name ?? size ?? null,
        })),
      domains: domains.filter(({ kind }) => kind === 'custom').map(({ hostname }) => hostname),
      buildpacks: buildpacks.toSorted((a, b) => a.ordinal - b.ordinal).map(({ buildpack }) => buildpack.url),
      drains: drains.filter(({ addon }) => addon == null).map(({ url }) => url),
      features: (await this.#list('features', shape.feature))
        .filter(({ enabled }) => enabled)
        .map(({ name }) => name),
      // Heroku lists a team as a user of this domain.
      collaborators: (await this.#list('collaborators', shape.collaborator))
        .filter(({ user }) => !user.email.endsWith('@herokumanager.com'))
        .map(({ user, permissions }) => ({
          user: user.email,
          permissions: permissions?.length ? permissions.map(({ name }) => name) : null,
        })),
    };
  }

  async pipeline(): Promise<SourceApp['pipeline']> {
    const coupling = await this.#optional(`${this.path}/pipeline-couplings`, shape.coupling);
    if (coupling === null) return null;
    const pipeline = await this.#optional(`/pipelines/${coupling.pipeline.id}`, shape.named);
    return pipeline && { name: pipeline.name, stage: coupling.stage };
  }

  async addons(config: SourceApp['config'], dataOf: DataOf): Promise<readonly SourceAddon[]> {
    const own = await this.#api.get(`${this.path}/addons`, shape.addon.array());
    const attachments = await this.#api.get(`${this.path}/addon-attachments`, shape.attachment.array());
    const found: SourceAddon[] = [];
    for (const id of new Set([...own, ...attachments.map(({ addon }) => addon)].map((each) => each.id))) {
      const here = attachments.filter(({ addon }) => addon.id === id);
      const addon = own.find((each) => each.id === id) ?? (await this.#shared(here));
      if (addon === null) continue;
      const { name, app, plan } = addon;
      const urls = here
        .toSorted((a, b) => indirectness(a) - indirectness(b))
        .flatMap((each) => URL.parse(config[`${each.name}_URL`] ?? '') ?? []);
      const data = dataOf({ id, service: plan.name.replace(/:.*/, ''), url: urls[0] ?? null });
      const users =
        data === null ? [] : await this.#api.get(`/addons/${id}/addon-attachments`, shape.attachment.array());
      const sharedWith = [...new Set(users.map((each) => each.app.name))].filter(
        (other) => other !== this.#app.name,
      );
      found.push({
        id,
        name,
        plan: plan.name,
        owner: app.name,
        sharedWith,
        attachments: here.map((each) => each.name).sort(),
        data,
      });
    }
    return found;
  }

  /** Another app's add-on. Null if the user has no access to that app. */
  async #shared([attachment]: readonly shape.Attachment[]): Promise<z.infer<typeof shape.addon> | null> {
    if (attachment === undefined) return null;
    const { id, name, app } = attachment.addon;
    return this.#api.get(`/addons/${id}`, shape.addon).catch((error: unknown) => {
      if (!isWithheld(error)) throw error;
      this.#unmatched.push(
        `The add-on ${name} belongs to "${app.name}", which you cannot access. Its config vars are kept, so this app uses the real one`,
      );
      return null;
    });
  }

  async unmatched(): Promise<readonly string[]> {
    const hasCertificates =
      this.#app.acm !== true && (await this.#list('sni-endpoints', z.unknown())).length > 0;
    return [
      ...this.#unmatched,
      ...(hasCertificates
        ? ['The keys of certificates cannot be read. Upload them with `kith certs:add CRT KEY -a APP`']
        : []),
    ];
  }

  async #list<T>(name: string, schema: z.ZodType<T>): Promise<readonly T[]> {
    return (await this.#optional(`${this.path}/${name}`, schema.array())) ?? [];
  }

  #optional<T>(path: string, schema: z.ZodType<T>): Promise<T | null> {
    return this.#api.get(path, schema).catch((error: unknown) => {
      if (!isWithheld(error)) throw error;
      if (error.status !== 404) this.#unmatched.push(error.message);
      return null;
    });
  }
}
