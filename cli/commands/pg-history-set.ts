import { siteOfTarget, parseTarget } from '../lib/data/backups.ts';
import { HISTORY_PATH, showHistory } from '../lib/data/databases/history.ts';
import { historyLoss } from '../../src/api/data/history.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { askYesOrNo } from '../lib/line/confirm.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { World } from '../lib/line/world.ts';
import { parseSizeMiB } from '../../src/lib/text/parse-size.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

const FORMS = 'Use days=NUMBER, budget=SIZE such as 500MB or 20GB, or target=TARGET';

export default defineCommand({
  args: { settings: { is: 'rest', summary: 'days=NUMBER, budget=SIZE or target=TARGET', pairs: keyValue } },
  details:
    'Also turns the history on. A target is PEER, PEER:/DIRECTORY or https://HOST/BUCKET/PREFIX, as for `kith backups:schedule`, but not a backup site. An empty value or `auto` restores a default. Lower limits delete the oldest history, so the command first says how much, and asks at a terminal.',
  examples: ['kith pg:history:set days=7', 'kith pg:history:set target=attic:/mnt/nas/kith budget=50GB'],
  async run({ api, screen, args, world }) {
    if (args.settings.length === 0) throw new UsageError('No setting specified', FORMS);
    const settings = Object.fromEntries(args.settings.map((word) => parseSetting(word, world)));
    const loss = historyLoss(await api.get(HISTORY_PATH), settings);
    if (loss !== null) screen.warn(loss);
    if (loss !== null && world.stdin.isTTY === true && !(await askYesOrNo(world, 'Delete it?')))
      throw new CliError('Nothing was changed');
    showHistory(screen, await api.patch(HISTORY_PATH, settings));
  },
});

function parseSetting(word: string, world: World): readonly [string, unknown] {
  const [, key, value = ''] = /^(days|budget|target)=(.*)$/.exec(word) ?? [];
  if (key !== undefined && ['', 'auto'].includes(value)) return [key === 'budget' ? 'budget_mb' : key, null];
  if (key === 'target' && siteOfTarget(value) !== undefined)
    throw new UsageError(
      'A backup site cannot keep a rollback history',
      `Send it hourly backups instead: see \`kith help backups:schedule\``,
    );
  if (key === 'target') return [key, parseTarget(value, world, 'target=')];
  if (key === 'days' && /^\d+$/.test(value)) return [key, Number(value)];
  const sizeMiB = parseSizeMiB(value);
  if (key === 'budget' && sizeMiB !== null) return ['budget_mb', sizeMiB];
  throw new UsageError(`Invalid setting "${word}"`, FORMS);
}
