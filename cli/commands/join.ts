import { joinCluster, readInvite } from '../lib/hosts/join-cluster.ts';
import { defineCommand } from '../lib/line/command.ts';
import { isSiteInvite } from '../../src/sites/link/invite-token.ts';
import { describeJoin, joinSite } from '../lib/sites/join-site.ts';

export default defineCommand({
  args: {
    token: { is: 'required', summary: 'token from `kith invite` or `kith sites:add`, or - for stdin' },
  },
  details:
    'Run this on the new host while its agent is running. The agent must not have any apps or peers yet. With the invite of a site, a cluster keeps its apps and peers.',
  examples: ['kith join TOKEN', 'ssh pi kith invite | kith join -'],
  async run({ api, screen, args, world }) {
    const token = await readInvite(args.token, world);
    if (isSiteInvite(token)) {
      await screen.finalStep('Joining', () => joinSite(api, token, world), describeJoin);
      return;
    }
    await screen.finalStep(
      'Joining',
      (update) => joinCluster(api, token, world, update),
      ({ name, members }) => `done, ${name} has ${members.length} peers`,
    );
  },
});
