import type { PublishedPortResource } from '../../../../src/api/routing/published-port.ts';
import { dockerArch } from '../../../../src/lib/images/manifest.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { folderPaths } from './host-folders.ts';
import { configOf, type Project } from './compose-files.ts';
import { portOfProcess } from './process-service.ts';
import { firstWebPort, isOpened, publishedEntry } from './service-ports.ts';
import { IMAGE_TIMEOUTS } from '../../../../src/ledger/traffic/image-timeouts.ts';
import { networkNotes } from './network-keys.ts';

type Facts = {
  readonly arch: string;
  readonly hasImages: boolean;
  /** The names in the export's folder. */
  readonly entries: readonly string[];
  readonly notes: readonly string[];
};

const CONTENTS = {
  'config.yaml': 'The config vars and passwords that compose.yaml uses',
  'config.env': 'The config vars as they were on Kith',
  source: 'The git repository, at the deployed commit',
  images: 'The layers of the images',
  databases: 'Dumps: `.dump` for `pg_restore`, `.resp` for `redis-cli --pipe`',
  volumes: "The volumes' files",
  files: 'Files that the containers mount',
  scripts: 'Scripts that restore the data and start the databases',
};

/** What the app had on Kith and lacks in the export. */
export function leftBehind(project: Project): readonly string[] {
  const { domains, jobs, groupApps = [], otherAddons, skippedVolumes, formation, rules } = project.app;
  const inCluster = Object.entries(configOf(project)).filter(([, value]) => value.includes(INTERNAL_HOST));
  const lists = {
    'These config vars point into the cluster. Change them in config.yaml': inCluster.map(([key]) => key),
    'These add-ons were not copied, and the config vars still point to them': otherAddons,
    'These Redis servers offer no TLS, so the app must connect without it': project.databases.flatMap(
      ({ kind, service }) => (kind === 'redis' ? [service] : []),
    ),
    'These volumes were left out': skippedVolumes,
    'These host folders were not copied, and must exist on the new host': folderPaths(project.app),
    'The other apps of this group were not exported': groupApps,
    'These routing rules no longer apply, and need a reverse proxy': Object.entries(rules)
      .filter(needsProxy)
      .map(([key, value]) => `${key}=${value}`),
    "These published ports are closed. To open one, add it to its service's `ports` in compose.yaml":
      project.app.published.flatMap((port) => portEntry(project, port)),
    'These domains need a reverse proxy and certificates': domains.flatMap(({ kind, hostname }) =>
      kind === 'custom' ? [hostname] : [],
    ),
  };
  const isStopped = formation.length > 0 && formation.every(({ quantity }) => quantity === 0);
  return [
    ...Object.entries(lists).flatMap(([text, list]) =>
      list.length === 0 ? [] : [`${text}: ${list.join(', ')}`],
    ),
    ...jobs.map(
      ({ schedule, time_zone, command }) =>
        `This job needs a scheduler such as cron: ${schedule} (${time_zone}) ${JSON.stringify(command)}`,
    ),
    ...(isStopped
      ? ['All process types were scaled to 0. Start them by name: docker compose up -d TYPE']
      : []),
  ];
}

function needsProxy([key, value]: readonly [string, string]): boolean {
  if (key === 'compression') return value === 'on';
  return !/^(?:protocol|https-port|port:)/.test(key) && IMAGE_TIMEOUTS[key] !== value;
}

/** A published port in Compose's notation. */
function portEntry({ app, processes }: Project, published: PublishedPortResource): readonly string[] {
  const { type, proxy_protocol } = published;
  const process = processes.find((each) => each.type === type);
  if (process === undefined || isOpened(app, process, published)) return [];
  const caveat = proxy_protocol ? ' (Docker sends no PROXY header)' : '';
  return [`"${publishedEntry(published, portOfProcess(app, process))}" for ${type}${caveat}`];
}

export function readme({ app, processes }: Project, { arch, hasImages, entries, notes }: Facts): string {
  const rows = Object.entries(CONTENTS).filter(([name]) => entries.includes(name));
  const paragraphs = [
    `# ${app.name}`,
    `Release v${app.release.version}, exported from Kith. **This folder contains secrets and is not encrypted.**`,
    `Run it with Docker${arch === 'any' ? '' : ` for linux/${dockerArch(arch)}`} and Compose 1.29 or newer:`,
    `${hasImages ? '    tar -cf - -C images . | docker load\n' : ''}    docker compose up -d    # or: docker-compose up -d`,
    ...app.containers.flatMap(networkNotes),
    processes.some(({ type }) => type === 'web') &&
    !app.containers.some((each) => each.type === 'web' && networkNotes(each).length > 0)
      ? `Open ${(app.rules['protocol'] ?? 'http') === 'http' ? 'http' : 'https'}://127.0.0.1:${firstWebPort(app)}. Further web containers and ports take the next ports. For another address, write a line such as\n\`WEB_ADDRESS=0.0.0.0:80\` (or \`0.0.0.0:80-81\` for two containers) to the file \`.env\`.`
      : [],
    'The first start restores any databases and volumes into Docker volumes; `docker compose logs` shows the progress.\nLater starts keep that data, and `docker compose down --volumes` deletes it.',
    'Process types without dynos, such as `release`, run only on request: `docker compose run --rm TYPE`.',
    ['| Path | Content |', '|---|---|', ...rows.map(([name, text]) => `| ${name} | ${text} |`)].join('\n'),
    notes.length === 0 ? [] : ['## Notes', notes.map((note) => `- ${note}`).join('\n')],
  ];
  return `${paragraphs.flat().join('\n\n')}\n`;
}
