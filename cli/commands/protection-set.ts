import { showPolicy } from '../lib/data/policy.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseSizeMiB } from '../../src/lib/text/parse-size.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

const FORMS =
  'The settings copies, failover and backups are on or off. Failover can also be patient or fast. The others are at=CRON, time-zone=ZONE, keep=COUNT, test-days=COUNT and test-budget=SIZE. An office backs up its sites with sites=on, and has sites-at=CRON, sites-quota=SIZE and sites-budget=SIZE or off';

const CLEARED = new Map([
  ['at=', 'cron'],
  ['time-zone=', 'time_zone'],
  ['keep=', 'keep'],
  ['test-days=', 'test_days'],
  ['test-budget=', 'test_budget_mib'],
  ['sites-at=', 'sites_cron'],
  ['sites-quota=', 'sites_quota_mib'],
  ['sites-budget=', 'sites_budget_mib'],
]);

export default defineCommand({
  args: {
    settings: {
      is: 'rest',
      summary: 'on, off or KEY=VALUE',
      pairs: (word) => (word === 'on' || word === 'off' ? [['on or off', word]] : keyValue(word)),
    },
  },
  flags: {
    'dry-run': { kind: 'boolean', summary: 'only show what would change' },
    adopt: { kind: 'boolean', summary: 'also let existing live copies fail over' },
  },
  details: `${FORMS}. An empty value, as in keep=, restores the default. A volume waits five minutes for a silent host with failover=patient, and 30 seconds with failover=fast. Turning copies off deletes the live copies that the policy made. Backups stay.`,
  examples: [
    'kith protection:set on --dry-run',
    'kith protection:set failover=fast',
    'kith protection:set keep=14 test-budget=50GB',
  ],
  async run({ api, screen, args, flags }) {
    if (args.settings.length === 0) throw new UsageError('No setting specified', FORMS);
    const change = { ...Object.fromEntries(args.settings.map(parseSetting)), adopt: flags.adopt };
    if (!flags['dry-run']) return showPolicy(screen, await api.patch('/kith/protection', change));
    showPolicy(screen, await api.post('/kith/protection/preview', change));
    screen.note('Nothing was changed');
  },
});

function parseSetting(word: string): readonly [string, unknown] {
  if (word === 'on' || word === 'off') return ['enabled', word === 'on'];
  const cleared = CLEARED.get(word);
  if (cleared !== undefined) return [cleared, null];
  const [, key = '', value = ''] = /^([a-z-]+)=(.+)$/.exec(word) ?? [];
  if (/^(copies|failover|backups|outside|sites)=(on|off)$/.test(word)) return [key, value === 'on'];
  if (/^(keep|test-days)=\d+$/.test(word)) return [key.replace('-', '_'), Number(value)];
  if (/^failover=(fast|patient)$/.test(word)) return ['pace', value];
  if (key === 'at') return ['cron', value];
  if (key === 'time-zone') return ['time_zone', value];
  const sizeMiB = parseSizeMiB(value);
  if (key === 'test-budget' && sizeMiB !== null) return ['test_budget_mib', sizeMiB];
  if (key === 'sites-at') return ['sites_cron', value];
  if (key === 'sites-quota' && sizeMiB !== null) return ['sites_quota_mib', sizeMiB];
  if (key === 'sites-budget' && (sizeMiB !== null || value === 'off')) return ['sites_budget_mib', sizeMiB];
  throw new UsageError(`Invalid setting "${word}"`, FORMS);
}
