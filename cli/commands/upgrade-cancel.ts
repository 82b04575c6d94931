import { defineCommand } from '../lib/line/command.ts';
import { printUpgrade } from '../lib/hosts/upgrade/progress.ts';

export default defineCommand({
  details: 'A host that is switching finishes. All other hosts keep the version that they run.',
  async run(context) {
    printUpgrade(context, await context.api.delete('/kith/upgrade'));
  },
});
