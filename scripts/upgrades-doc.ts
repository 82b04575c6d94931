import { readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { STEP_KINDS, type StepKind, UPGRADE_STEPS } from '../src/hosts/upgrades/upgrade-steps.ts';
import { withTable } from './lib/with-table.ts';

/** `node scripts/upgrades-doc.ts` regenerates the table of steps in `docs/reference/upgrades.md`, and keeps its other text. */
const PAGE = join(import.meta.dirname, '..', 'docs', 'reference', 'upgrades.md');

export async function upgradesPage(): Promise<string> {
  const page = await readFile(PAGE, 'utf8');
  return withTable(page, ['Step', 'Gain', 'Cost', 'Scripts may notice'], STEP_KINDS.map(row));
}

function row(kind: StepKind): readonly string[] {
  const { docs, gain, cost, forScripts } = UPGRADE_STEPS[kind];
  return [
    `[\`${kind}\`](${relative('reference', docs).replace(/^upgrades\.md#/, '#')})`,
    gain,
    cost,
    forScripts,
  ];
}

if (import.meta.main) await writeFile(PAGE, await upgradesPage());
