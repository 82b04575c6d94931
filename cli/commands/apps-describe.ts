import { defineCommand } from '../lib/line/command.ts';
import { writeAppJson } from '../lib/deploys/setups/write-app-json.ts';

export default defineCommand({
  ofApp: true,
  flags: { output: { short: 'o', value: 'FILE', summary: 'file to write or update (default: print it)' } },
  details:
    "Describes the app's whole set-up as app.json, which `kith apps:setup` applies. Config vars, passwords, log drains and container files appear only by name. An existing file keeps its other fields. For a project or one of its services, it writes a Compose override file instead.",
  examples: ['kith apps:describe -a shop -o app.json'],
  async run(context) {
    const { api, flags } = context;
    const app = await context.app();
    const project = (await api.get('/kith/projects')).find(
      ({ name, services }) =>
        name === app || services.some((each) => [each.app.name, each.app.id].includes(app)),
    );
    if (project === undefined) return writeAppJson(context, app, flags.output);
    const { writeOverride } = await import('../lib/deploys/compose/describe-project.ts');
    await writeOverride(context, project.name, flags.output);
  },
});
