import { readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { AGENT_SETTINGS } from '../agent/boot/config/config.ts';
import { GROUPS } from '../cli/command-groups.ts';
import { ALIASES, loadCommand } from '../cli/commands.ts';
import type { CommandSection } from '../cli/lib/line/command-list.ts';
import { flagUsage, usageOf } from '../cli/lib/line/help.ts';
import { CLI_SETTINGS, type Setting } from '../cli/lib/line/settings.ts';
import { markdownTable, withTable } from './lib/with-table.ts';

/** `node scripts/cli-doc.ts` regenerates `docs/reference/commands.md`, and the tables in `docs/reference/settings.md`. */
const FOLDER = join(import.meta.dirname, '..', 'docs', 'reference');

const INTRODUCTION = `# Commands

\`kith help COMMAND\` explains a command and its flags, with examples. Every command also takes \`--host\`, \`--data\` and \`--json\`, and
commands for one app take \`--app\` and \`--remote\`: see [CLI settings](settings.md#cli-settings). With \`--json\` a command prints
the resource that the API returns. Most commands can [run at a site](../sites/links.md) with \`--site\`.

A host is \`--peer NAME\`. \`--off\` turns off what a command turned on, and \`:unset\` resets a setting. A step that loses data asks for the name of
the thing, or takes \`--confirm NAME\`. Heroku's commands keep Heroku's form. Some commands have [aliases](#aliases).
`;

/** Flags covered by the introduction and omitted from the tables. */
const SHARED: ReadonlySet<string> = new Set(['app', 'remote']);

export async function commandsPage(): Promise<string> {
  const links = Object.keys(GROUPS).map((group) => `[${group}](#${group})`);
  const parts = [INTRODUCTION, `The groups are those of \`kith help\`: ${links.join(', ')}.\n`];
  for (const [group, sections] of Object.entries(GROUPS))
    parts.push(`## ${capitalised(group)}\n`, ...(await Promise.all(sections.map(commandSection))));
  return [...parts, aliasSection()].join('\n');
}

async function commandSection({ title, page, commands }: CommandSection): Promise<string> {
  const table = markdownTable(
    ['Command', 'What it does', 'Flags'],
    await Promise.all(Object.entries(commands).map(commandRow)),
  );
  return `### ${title}\n\nExplained in [${page.replace(/\.md$/, '')}](${relative('reference', page)}).\n\n${table}`;
}

async function commandRow([name, summary]: readonly [string, string]): Promise<readonly string[]> {
  const { args = {}, flags = {} } = await loadCommand(name);
  const own = Object.entries(flags)
    .filter(([flag]) => !SHARED.has(flag))
    .map(([flag, spec]) => code(flagUsage(flag, spec).trim()));
  return [code(['kith', name, ...usageOf(args)].join(' ')), summary, own.join(' ')];
}

function aliasSection(): string {
  const rows = [...Map.groupBy(Object.keys(ALIASES), (alias) => ALIASES[alias])].map(
    ([name = '', aliases]) => [aliases.map(code).join(', '), code(name)],
  );
  return `## Aliases\n\n${markdownTable(['Alias', 'Command'], rows)}`;
}

export async function settingsPage(): Promise<string> {
  const page = await readFile(join(FOLDER, 'settings.md'), 'utf8');
  return withSettings(withSettings(page, 'Agent setting', AGENT_SETTINGS), 'CLI setting', CLI_SETTINGS);
}

function withSettings(page: string, title: string, settings: readonly Setting[]): string {
  const rows = settings.map(({ flag, env, help }) => {
    const names = [flag === undefined ? [] : `--${flag}`, env ?? []].flat();
    const [meaning = '', initial = 'not set'] = help.split(/ \[(.+)\]$/);
    return [names.map(code).join(', '), meaning, initial];
  });
  return withTable(page, [title, 'Meaning', 'Default'], rows);
}

function code(text: string): string {
  return `\`${text}\``;
}

function capitalised(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}

if (import.meta.main) {
  await writeFile(join(FOLDER, 'commands.md'), await commandsPage());
  await writeFile(join(FOLDER, 'settings.md'), await settingsPage());
}
