import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GROUPS } from '../cli/command-groups.ts';
import { ALIASES, loadCommand } from '../cli/commands.ts';
import { flagUsage, usageOf } from '../cli/lib/line/help.ts';

/** `node scripts/cli-doc.ts` regenerates `docs/reference/commands.md`, which lists every command with its arguments and flags. */
const PAGE = join(import.meta.dirname, '..', 'docs', 'reference', 'commands.md');

const INTRODUCTION = `# Commands

\`kith help COMMAND\` explains a command and its flags, with examples. Every command also takes \`--host\`, \`--data\` and \`--json\`, and
commands for one app take \`--app\` and \`--remote\`: see [CLI settings](settings.md#cli-settings). With \`--json\` a command prints
the resource that the API returns. Most commands can [run at a site](../sites/links.md#commands-and-logs-at-a-site) with \`--site\`.

A host is \`--peer NAME\`. \`--off\` turns off what a command turned on, and \`:unset\` resets a setting. A step that loses data asks for the name of
the thing, or takes \`--confirm NAME\`. Heroku's commands keep Heroku's form. Earlier names still work as [aliases](#aliases).
`;

/** Flags covered by the introduction and omitted from the tables. */
const SHARED: ReadonlySet<string> = new Set(['app', 'remote']);

/** Links to related guides, keyed by group title. */
const GUIDES: Readonly<Record<string, string>> = {
  Deploy: '[deploying](../deploys/releases.md) and [builds](../deploys/builds.md)',
  Pipelines:
    '[pipelines](../deploys/releases.md#pipelines) and [review apps](../deploys/releases.md#review-apps)',
  'Compose and the catalogue':
    '[Compose files](../deploys/compose.md) and [the catalogue](../deploys/catalogue.md)',
  'Config and domains':
    '[config vars](../deploys/releases.md#config-vars) and [domains](../network/names.md#domains)',
  Certificates: '[TLS](../network/https.md#tls)',
  'Add-ons': '[add-ons](../data/addons.md#add-ons)',
  'Log drains': '[log drains](../monitoring/logs.md#log-drains)',
  Ports:
    '[published ports](../network/ports.md), [internal ports](../network/ports.md#internal-ports) and [service names](../network/ports.md#service-names)',
  Volumes: '[volumes](../data/volumes.md)',
  Hosts: '[running a cluster](../hosts/hosts.md) and [networks](../hosts/networks.md)',
  Monitoring: '[monitoring](../monitoring/alerts.md)',
  Backups: '[backups](../data/backups.md) and [exports](../deploys/export.md)',
  'Scheduled jobs': '[scheduled jobs](../dynos/jobs.md)',
  Dynos: '[dynos](../dynos/running.md)',
  Access: '[access](../hosts/people.md)',
  Other: "[Heroku's own clients](api.md#herokus-cli-and-api-clients)",
};

export async function cliPage(): Promise<string> {
  const groups = await Promise.all(
    GROUPS.map(async ({ title, commands }) => {
      const rows = await Promise.all(
        Object.entries(commands).map(async ([name, summary]) => {
          const { args = {}, flags = {} } = await loadCommand(name);
          const usage = ['kith', name, ...usageOf(args)].join(' ');
          const own = Object.entries(flags)
            .filter(([flag, spec]) => !SHARED.has(flag) && spec.isOld !== true)
            .map(([flag, spec]) => `\`${flagUsage(flag, spec).trim()}\``);
          return `| \`${usage}\` | ${summary} | ${own.join(' ')} |`.replace(/ {2,}/g, ' ');
        }),
      );
      const guide = GUIDES[title];
      const more = guide === undefined ? '' : `\nSee also ${guide}.\n`;
      return `\n## ${title}\n${more}\n| Command | What it does | Flags |\n|---|---|---|\n${rows.join('\n')}\n`;
    }),
  );
  return INTRODUCTION + groups.join('') + aliasSection();
}

function aliasSection(): string {
  const rows = [...Map.groupBy(Object.keys(ALIASES), (alias) => ALIASES[alias])].map(
    ([name, aliases]) => `| \`${aliases.join('`, `')}\` | \`${name}\` |\n`,
  );
  const note = 'If an older CLI does not know a command that a hint names, use its alias.';
  return `\n## Aliases\n\n${note}\n\n| Alias | Command |\n|---|---|\n${rows.join('')}`;
}

if (import.meta.main) await writeFile(PAGE, await cliPage());
