import { DEFAULT_SIZE, DYNO_SIZES } from '../../../../../src/dyno-sizes.ts';
import { JOB_TYPE } from '../../../../../src/ledger/jobs/job-types.ts';
import type { SourceApp, SourceSetting, SourceVolume } from '../source.ts';
import { readCode } from './code.ts';
import type { DokkuHost } from './host.ts';
import { memoryMiBOf, parseList, parseScale, webPortOf, wordsOf, type Report } from './output.ts';
import { readServices } from './services.ts';
import { DokkuStorage } from './storage.ts';
import { unmatchedSettings, usesLetsEncrypt, wasStopped } from './unmatched.ts';
import { layoutSettings } from '../platform/layout-settings.ts';
import { readLimits } from './read-limits.ts';

export type Place = {
  readonly host: DokkuHost;
  /** `dokku:HOSTNAME` */
  readonly hostId: string;
  readonly scratch: string;
};

/** Their labels do not collide, so they are read as one report. */
const REPORTS = [
  'ps',
  'git',
  'domains',
  'ports',
  'proxy',
  'certs',
  'buildpacks',
  'builder',
  'builder-dockerfile',
  'app-json',
  'resource',
  'docker-options',
  'network',
  'cron',
  'http-auth',
];
/** These get certificates themselves. */
const OTHER_PROXIES = ['caddy', 'haproxy', 'openresty', 'traefik'];
/** sshd allows ten sessions on a connection. */
const REPORTS_AT_ONCE = 5;
/** Dokku's own settings. A second link to a database sets `DOKKU_POSTGRES_AQUA_URL`, which the app needs. */
const OWN_VAR = /^(?:DOKKU_.*(?<!_URL)|NO_VHOST|CURL_(?:CONNECT_)?TIMEOUT|GIT_REV|BUILDPACK_URL)$/;

export async function readApp({ host, hostId, scratch }: Place, name: string): Promise<SourceApp> {
  const report = await readReports(host, name);
  const vars = await host.config(name);
  const own = Object.fromEntries(Object.entries(vars).filter(([key]) => !OWN_VAR.test(key)));
  const { addons, config, replaced } = await readServices(host, hostId, name, own);
  const kept = Object.fromEntries(Object.entries(vars).filter(([key]) => !replaced.includes(key)));
  const redirects = parseList(await host.runIfKnown('redirect', name)).slice(1);
  const declared = parseScale(await host.run('ps:scale', name));
  const scale = declared.filter(({ type }) => type !== 'release');
  const running = scale.filter(({ quantity }) => quantity > 0).map(({ type }) => type);
  const main = running.includes('web') ? 'web' : (running[0] ?? 'web');
  const {
    code,
    layout = {},
    isImage,
    needsRoot,
    buildpacks,
    unmatched,
  } = await readCode(host, { name, config: vars }, report, scratch);
  const storage = await DokkuStorage.open(host, name);
  const types = [main, ...scale.map(({ type }) => type)] as const;
  const { volumes, common, skipped } = await storage.read(report, types, code.length > 0 && !isImage);
  const sharers = [
    ...running.filter((type) => type !== main),
    ...(declared.some(({ type }) => type === 'release') ? ['release'] : []),
    ...(Number(report.get('cron task count')) > 0 ? [JOB_TYPE] : []),
  ];
  return {
    id: `${hostId}:${name}`,
    name,
    stack: null,
    isInMaintenance: false,
    config,
    buildpacks,
    formation: scale.map(({ type, quantity }) => ({
      type,
      quantity: wasStopped(report) || report.get('deployed') !== 'true' ? 0 : quantity,
      size: sizeFor(memoryMiBOf(report, type)),
    })),
    // A host without a domain gives its apps names such as "blog" or "blog.localhost".
    domains: wordsOf(report.get('domains app vhosts')).filter((domain) =>
      /\.(?!localhost$)[a-z][\w-]*$/i.test(domain),
    ),
    hasAutomaticCertificates: usesLetsEncrypt(report),
    drains: [],
    collaborators: [],
    pipeline: null,
    features: [],
    addons,
    volumes,
    // Cron tasks and health checks arrive with app.json.
    jobs: [],
    hasPausedJobs: report.get('cron computed maintenance') === 'true',
    code,
    releases: [],
    settings: [
      ...layoutSettings(layout),
      ...(isImage ? portSettings(report) : []),
      ...(needsRoot ? scale.map(rootSetting) : []),
      ...common.flatMap((volume) => sharers.map((type) => shareSetting(volume, type))),
    ],
    limits: await readLimits(host, name, report),
    unmatched: [
      ...unmatched,
      ...unmatchedSettings(report, kept),
      ...redirects.map((row) => `The redirect of ${wordsOf(row)[0]} is not copied`),
      ...skipped.map(
        ({ source, path }) => `The mount ${source}:${path} is a file or a part of the host's system`,
      ),
    ],
  };
}

async function readReports(host: DokkuHost, app: string): Promise<Report> {
  // This fails if the app is unknown. A git fetch would create it.
  const reports = [await host.report('apps', app)];
  for (let at = 0; at < REPORTS.length; at += REPORTS_AT_ONCE) {
    const plugins = REPORTS.slice(at, at + REPORTS_AT_ONCE);
    reports.push(...(await Promise.all(plugins.map((plugin) => host.report(plugin, app)))));
  }
  const proxy =
    reports.map((each) => each.get('proxy computed type') ?? each.get('proxy type')).find(Boolean) ?? '';
  if (OTHER_PROXIES.includes(proxy)) reports.push(await host.report(proxy, app));
  return new Map(reports.flatMap((report) => [...report]));
}

function sizeFor(memoryMiB: number | null): string | null {
  if (memoryMiB === null || memoryMiB <= DEFAULT_SIZE.memoryMiB) return null;
  return (DYNO_SIZES.find((size) => size.memoryMiB >= memoryMiB) ?? DYNO_SIZES.at(-1))?.name ?? null;
}

function portSettings(report: Report): readonly SourceSetting[] {
  const port = webPortOf(report);
  if (port === undefined) return [];
  return [
    { title: `port ${port} of web`, method: 'patch', path: '/kith/apps/:app/containers/web', body: { port } },
  ];
}

/** Only an admin may allow this, as with the first deploy of a pulled image. */
function rootSetting({ type }: { readonly type: string }): SourceSetting {
  const path = `/kith/apps/:app/containers/${type}`;
  return {
    title: `permission for ${type} to run as root`,
    method: 'patch',
    path,
    body: { root: true },
    isOptional: true,
  };
}

/** A host without Docker rejects this. */
function shareSetting({ name, mount }: SourceVolume, type: string): SourceSetting {
  const path = `/kith/apps/:app/volumes/${name}/shares`;
  return {
    title: `share of volume ${name} with ${type}`,
    method: 'post',
    path,
    body: { type, path: mount?.path },
    isOptional: true,
  };
}
