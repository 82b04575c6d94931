import { defineCommand } from '../lib/line/command.ts';
import { writeAppJson } from '../lib/deploys/setups/write-app-json.ts';

export default defineCommand({
  ofApp: true,
  flags: { output: { short: 'o', value: 'FILE', summary: 'file to write or update (default: print it)' } },
  details:
    "Describes the app's whole set-up as app.json, which `kith apps:setup` applies. Config vars, passwords, log drains and container files appear only by name. An existing file keeps its other fields.",
  examples: ['kith apps:describe -a shop -o app.json'],
  async run(context) {
    await writeAppJson(context, await context.app(), context.flags.output);
  },
});
