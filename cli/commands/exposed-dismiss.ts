import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { printExposed } from '../lib/hosts/stolen/print-exposed.ts';

export default defineCommand({
  args: { ids: { is: 'rest', summary: 'ids from `kith exposed`' } },
  details:
    'Dismiss an entry if you have handled it outside Kith, or if its value is not secret, such as TZ. The value stays as it is, and Kith relies on it again.',
  examples: ['kith exposed:dismiss k3jd7a2m q5xw4hnb'],
  async run({ api, screen, args }) {
    if (args.ids.length === 0) throw new UsageError('No id specified', 'List the ids with `kith exposed`');
    const left = await screen.progress(`Dismissing ${args.ids.join(', ')}`, () =>
      api.post('/kith/thefts/dismissals', { secrets: [...args.ids] }),
    );
    printExposed(screen, left);
  },
});
