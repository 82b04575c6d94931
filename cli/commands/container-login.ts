import { defineCommand } from '../lib/line/command.ts';
import { tokenOf } from '../lib/heroku/heroku-access.ts';
import { docker, registryOf } from '../lib/deploys/registry/docker.ts';

export default defineCommand({
  details:
    "Gives Docker your token for the peer that kith uses. If Docker does not trust the cluster's CA yet, this prints the command that installs it.",
  examples: ['kith container:login', 'kith container:login --host 10.0.0.2:5001'],
  async run(context) {
    const { screen } = context;
    const registry = await registryOf(context);
    await docker(context, ['login', '--username=_', '--password-stdin', registry], tokenOf(context));
    if (screen.isJson) return screen.json({ registry });
    screen.note(`Push with \`kith container:push web -a APP\` or \`docker push ${registry}/APP/web\``);
  },
});
