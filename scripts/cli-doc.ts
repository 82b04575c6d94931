import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GROUPS } from '../cli/command-groups.ts';
import { ALIASES, loadCommand } from '../cli/commands.ts';
import { flagUsage, usageOf } from '../cli/lib/line/help.ts';

/** `node scripts/cli-doc.ts` regenerates `docs/cli.md`, which lists every command with its arguments and flags. */
const PAGE = join(import.meta.dirname, '..', 'docs', 'cli.md');

const INTRODUCTION = `# Commands

\`kith help COMMAND\` explains a command and its flags, with examples. Every command also takes \`--host\`, \`--data\` and \`--json\`, and
commands for one app take \`--app\` and \`--remote\`: see [CLI settings](cluster.md#cli-settings). With \`--json\` a command prints
the resource that the API returns. Most commands can [run at a site](site-commands.md) with \`--site\`.

A host is \`--peer NAME\`. \`--off\` turns off what a command turned on, and \`:unset\` resets a setting. A step that loses data asks for the name of
the thing, or takes \`--confirm NAME\`. Heroku's commands keep Heroku's form. Earlier names still work as [aliases](#aliases).
`;

/** Flags covered by the introduction and omitted from the tables. */
const SHARED: ReadonlySet<string> = new Set(['app', 'remote']);

/** Links to related guides, keyed by group title. */
const GUIDES: Readonly<Record<string, string>> = {
  Deploy: '[deploying](deploying.md) and [builds](builds.md)',
  Pipelines: '[pipelines](deploying.md#pipelines) and [review apps](deploying.md#review-apps)',
  'Compose and the catalogue': '[Compose files](compose.md) and [the catalogue](catalogue.md)',
  'Config and domains': '[config vars](deploying.md#config-vars) and [domains](routing.md#domains)',
  Certificates: '[TLS](routing.md#tls)',
  'Add-ons': '[add-ons](storage.md#add-ons)',
  'Log drains': '[log drains](dynos.md#log-drains)',
  Ports:
    '[published ports](ports.md), [internal ports](routing.md#internal-ports) and [service names](routing.md#service-names)',
  Volumes: '[volumes](storage.md#volumes)',
  Hosts: '[running a cluster](cluster.md) and [networks](networks.md)',
  Monitoring: '[monitoring](monitoring.md)',
  Backups: '[backups](backups.md) and [exports](export.md)',
  'Scheduled jobs': '[scheduled jobs](jobs.md)',
  Dynos: '[dynos](dynos.md)',
  Access: '[access](access.md)',
  Other: "[Heroku's own clients](heroku-cli.md)",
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
