import type { ClusterResource } from '../../src/api/cluster.ts';
import { SAFEGUARDS } from '../../src/ledger/safeguards/safeguard-types.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

const HINT = `Use NAME=on or NAME=off. Available safeguards: ${SAFEGUARDS.join(', ')}`;

export default defineCommand({
  args: { settings: { is: 'rest', summary: 'NAME=on or NAME=off' } },
  details:
    "Safeguards are on in new clusters, and off in upgraded ones. With end-links, a user's apps lose an app's group, volumes, add-ons and pipeline when the user loses access to that app. With reserve-names, only admins can use the names that `kith zones` lists. Turning one on removes nothing: `kith doctor` lists what to check.",
  examples: ['kith cluster:set reserve-names=on end-links=on'],
  async run({ api, args, screen }) {
    if (args.settings.length === 0) throw new UsageError('No safeguard specified', HINT);
    const safeguards = Object.fromEntries(args.settings.map(parseSetting));
    const cluster = await screen.progress(`Setting ${args.settings.join(', ')}`, () =>
      api.patch<ClusterResource>('/kith/cluster', { safeguards }),
    );
    if (screen.isJson) screen.json(cluster);
  },
});

function parseSetting(text: string): readonly [string, boolean] {
  const name = SAFEGUARDS.find((each) => text === `${each}=on` || text === `${each}=off`);
  if (name === undefined) throw new UsageError(`Invalid setting "${text}"`, HINT);
  return [name, text.endsWith('=on')];
}
