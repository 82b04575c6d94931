import { joinCluster, readInvite } from '../lib/join-cluster.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { token: { is: 'required', summary: 'token from `kith invite`, or - to read it from stdin' } },
  details:
    'Run this on the new host while its agent is running. The agent must not have any apps or peers yet.',
  examples: ['kith join TOKEN', 'ssh pi kith invite | kith join -'],
  async run({ api, screen, args, world }) {
    const token = await readInvite(args.token, world);
    await screen.finalStep(
      'Joining',
      (update) => joinCluster(api, token, world, update),
      ({ name, members }) => `done, ${name} has ${members.length} peers`,
    );
  },
});
