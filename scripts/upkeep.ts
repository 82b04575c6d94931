/*
 * Checks what can break without a commit: `npm run upkeep -- CHECK [NAME...] [--mirror HOST]`. NAME is an entry of the
 * catalogue, and HOST a registry with plain HTTP that stands in for all others. Exits with 1 if a check fails.
 */
import { parseArgs } from 'node:util';
import { entryNames } from '../cli/lib/deploys/catalogue/entries.ts';
import { checkAdvisories } from './upkeep/advisories.ts';
import { checkDownloads, downloadAddresses } from './upkeep/downloads.ts';
import type { Findings } from './upkeep/finding.ts';
import { checkLibraries, pinnedLibraries } from './upkeep/libraries.ts';
import { checkPrograms, MOST_USED } from './upkeep/programs.ts';
import { checkTags, imagesOf } from './upkeep/tags.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { mirror: { type: 'string' } },
});
const [name = '', ...entries] = positionals;
const { mirror = null } = values;
const checks = new Map<string, () => Findings>([
  ['advisories', () => checkAdvisories()],
  ['libraries', () => checkLibraries(pinnedLibraries())],
  ['tags', () => checkTags(imagesOf(entries.length > 0 ? entries : entryNames()), mirror)],
  ['downloads', () => checkDownloads(downloadAddresses())],
  ['programs', () => checkPrograms(entries.length > 0 ? entries : MOST_USED, mirror)],
]);

const check = checks.get(name);
if (check === undefined) fail(`Unknown check "${name}". Available checks: ${[...checks.keys()].join(', ')}`);
const unknown = entries.find((entry) => !entryNames().includes(entry));
if (unknown !== undefined) fail(`The catalogue has no entry "${unknown}"`);
for await (const { subject, fault } of check()) {
  process.stdout.write(fault === null ? `ok      ${subject}\n` : `FAILED  ${subject}: ${fault}\n`);
  if (fault !== null) process.exitCode = 1;
}

function fail(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}
