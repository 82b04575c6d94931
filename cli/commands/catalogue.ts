import { entryNames, readEntry } from '../lib/deploys/catalogue/entries.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMiB } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  details: 'The catalogue ships with Kith. Run other programs with `kith compose:up` or `kith deploy`.',
  async run({ screen }) {
    const entries = entryNames().map((name) => readEntry(name));
    if (screen.isJson) return screen.json(entries);
    screen.table(
      ['Name', 'Memory', 'Description'],
      entries.map(({ name, memory_mib, summary }) => [name, formatMiB(memory_mib), summary]),
    );
  },
});
