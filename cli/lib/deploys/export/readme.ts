import type { ContainerResource } from '../../../../src/api/dynos/container.ts';
import type { PublishedPortResource } from '../../../../src/api/routing/published-port.ts';
import { dockerArch } from '../../../../src/lib/images/manifest.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { folderPaths } from './host-folders.ts';
import { localUrl, movedConfig, urlVariable } from './moved-config.ts';
import { serviceName, type Member, type Project } from './project.ts';
import { portOfProcess } from './process-service.ts';
import { isOpened, publishedEntry } from './service-ports.ts';
import { IMAGE_TIMEOUTS } from '../../../../src/ledger/traffic/image-timeouts.ts';
import { networkNotes } from './network-keys.ts';

type Facts = {
  /** Empty if the images run on any. */
  readonly arches: readonly string[];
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
  databases: 'Dumps: `.dump` for `pg_restore`, `.sql` for `mariadb`, `.resp` for `redis-cli --pipe`',
  volumes: "The volumes' files",
  files: 'Files that the containers mount',
  scripts: 'Scripts that restore the data and start the databases',
};

/** What the apps had on Kith and lack in the export. */
export function leftBehind(project: Project): readonly string[] {
  const { members, databases, leftOut, lacksFile } = project;
  const [{ app }] = members;
  const group = {
    'These Redis servers offer no TLS, so the app must connect without it': databases.flatMap(
      ({ kind, service }) => (kind === 'redis' ? [service] : []),
    ),
    'These apps of the group were left out. To take one along, export again with --with APP': leftOut,
  };
  return [
    ...listNotes(group),
    ...(lacksFile
      ? [
          `The export may lack services, because the Compose file of ${app.names.group} could not be read. That needs the permission deploy on all its apps`,
        ]
      : []),
    ...members.flatMap((member) =>
      appNotes(project, member).map((note) => (members.length === 1 ? note : `${member.app.name}: ${note}`)),
    ),
  ];
}

function listNotes(lists: Readonly<Record<string, readonly string[]>>): readonly string[] {
  return Object.entries(lists).flatMap(([text, list]) =>
    list.length === 0 ? [] : [`${text}: ${list.join(', ')}`],
  );
}

function appNotes(project: Project, member: Member): readonly string[] {
  const { domains, jobs, otherAddons, skippedVolumes, formation, rules } = member.app;
  const inCluster = Object.entries(movedConfig(project, member)).filter(([, value]) =>
    value.includes(INTERNAL_HOST),
  );
  const lists = {
    'These config vars point into the cluster. Change them in config.yaml': inCluster.map(([key]) => key),
    'These add-ons were not copied, and the config vars still point to them': otherAddons,
    'These volumes were left out': skippedVolumes,
    'These host folders were not copied, and must exist on the new host': folderPaths(member.app),
    'These routing rules no longer apply, and need a reverse proxy': Object.entries(rules)
      .filter(needsProxy)
      .map(([key, value]) => `${key}=${value}`),
    "These published ports are closed. To open one, add it to its service's `ports` in compose.yaml":
      member.app.published.flatMap((port) => portEntry(member, port)),
    'These domains need a reverse proxy and certificates': domains.flatMap(({ kind, hostname }) =>
      kind === 'custom' ? [hostname] : [],
    ),
  };
  const isStopped = formation.length > 0 && formation.every(({ quantity }) => quantity === 0);
  return [
    ...listNotes(lists),
    ...jobs.map(
      ({ schedule, time_zone, command }) =>
        `This job needs a scheduler such as cron: ${schedule} (${time_zone}) ${JSON.stringify(command)}`,
    ),
    ...(isStopped
      ? [
          `All process types were scaled to 0. Start them by name: docker compose up -d ${serviceName(member, formation[0]?.type ?? '')}`,
        ]
      : []),
  ];
}

function needsProxy([key, value]: readonly [string, string]): boolean {
  if (key === 'compression') return value === 'on';
  return !/^(?:protocol|https-port|port:)/.test(key) && IMAGE_TIMEOUTS[key] !== value;
}

/** A published port in Compose's notation. */
function portEntry(member: Member, published: PublishedPortResource): readonly string[] {
  const { app, processes } = member;
  const { type, proxy_protocol } = published;
  const process = processes.find((each) => each.type === type);
  if (process === undefined || isOpened(app, process, published)) return [];
  const caveat = proxy_protocol ? ' (Docker sends no PROXY header)' : '';
  return [
    `"${publishedEntry(published, portOfProcess(app, process))}" for ${serviceName(member, type)}${caveat}`,
  ];
}

function webParagraphs(project: Project, member: Member): readonly string[] {
  const { app, layout, processes } = member;
  const notesOf = (each: ContainerResource): readonly string[] => networkNotes(each, layout.serviceOf);
  const notes = app.containers.flatMap(notesOf);
  const hasOwnPort = !app.containers.some((each) => each.type === 'web' && notesOf(each).length > 0);
  if (!hasOwnPort || !processes.some(({ type }) => type === 'web')) return notes;
  const variable = urlVariable(member);
  const values = project.members.flatMap((each) => Object.values(movedConfig(project, each)));
  const url = values.some((value) => value.includes(`\${${variable}:-`))
    ? `\nThe config vars name that address, so add the one that visitors open, such as \`${variable}=https://example.com\`.`
    : '';
  return [
    ...notes,
    `Open ${localUrl(member)}${layout.suffix === '' ? '' : ` for ${app.name}`}. Further web containers and ports take the next ports. For another address, write a line such as\n\`${layout.web.variable}=0.0.0.0:80\` (or \`0.0.0.0:80-81\` for two containers) to the file \`.env\`.${url}`,
  ];
}

export function readme(project: Project, { arches, hasImages, entries, notes }: Facts): string {
  const [{ app }, ...others] = project.members;
  const rows = Object.entries(CONTENTS).filter(([name]) => entries.includes(name));
  const platforms = arches.map((arch) => `linux/${dockerArch(arch)}`).join(' and ');
  const paragraphs = [
    `# ${app.name}`,
    `Release v${app.release.version}, exported from Kith. **This folder contains secrets and is not encrypted.**`,
    others.length === 0
      ? []
      : `It includes ${others.map((each) => each.app.name).join(', ')}. The names of their files contain the app's name.`,
    `Run it with Docker${platforms === '' ? '' : ` for ${platforms}`} and Compose 1.29 or newer:`,
    `${hasImages ? '    tar -cf - -C images . | docker load\n' : ''}    docker compose up -d    # or: docker-compose up -d`,
    ...project.members.flatMap((member) => webParagraphs(project, member)),
    'The first start restores any databases and volumes into Docker volumes; `docker compose logs` shows the progress.\nLater starts keep that data, and `docker compose down --volumes` deletes it.',
    'Process types without dynos, such as `release`, run only on request: `docker compose run --rm SERVICE`.',
    ['| Path | Content |', '|---|---|', ...rows.map(([name, text]) => `| ${name} | ${text} |`)].join('\n'),
    notes.length === 0 ? [] : ['## Notes', notes.map((note) => `- ${note}`).join('\n')],
  ];
  return `${paragraphs.flat().join('\n\n')}\n`;
}
