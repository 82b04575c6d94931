import { defineCommand } from '../lib/line/command.ts';
import { docker, registryOf } from '../lib/deploys/registry/docker.ts';

export default defineCommand({
  details: 'Docker forgets the token. The token itself stays valid.',
  examples: ['kith container:logout'],
  async run(context) {
    const registry = await registryOf(context);
    await docker(context, ['logout', registry]);
    if (context.screen.isJson) context.screen.json({ registry });
  },
});
