import { readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { SAFEGUARD_STEPS } from '../src/upgrades/safeguard-steps.ts';
import { STEP_KINDS, type StepKind, UPGRADE_STEPS } from '../src/upgrades/upgrade-steps.ts';

/** `node scripts/upgrades-doc.ts` regenerates the tables of steps in `docs/hosts/upgrades.md`, and keeps its other text. */
const PAGE = join(import.meta.dirname, '..', 'docs', 'hosts', 'upgrades.md');

export async function upgradesPage(): Promise<string> {
  const safeguards = STEP_KINDS.filter((kind) => kind in SAFEGUARD_STEPS);
  const others = STEP_KINDS.filter((kind) => !safeguards.includes(kind));
  const page = await readFile(PAGE, 'utf8');
  return withTable(withTable(page, 'Safeguard', safeguards), 'Step', others);
}

function withTable(page: string, title: string, kinds: readonly StepKind[]): string {
  const table = new RegExp(`^\\| ${title} \\|.*\\n(?:\\|.*\\n)+`, 'm');
  if (!table.test(page)) throw new Error(`${PAGE} has no table whose first column is "${title}"`);
  const head = `| ${title} | Gain | Cost | Scripts may notice |\n|---|---|---|---|\n`;
  return page.replace(table, () => head + kinds.map(row).join(''));
}

function row(kind: StepKind): string {
  const { docs, gain, cost, forScripts } = UPGRADE_STEPS[kind];
  return `| [\`${kind}\`](${relative('hosts', docs).replace(/^upgrades\.md#/, '#')}) | ${gain} | ${cost} | ${forScripts} |\n`;
}

if (import.meta.main) await writeFile(PAGE, await upgradesPage());
