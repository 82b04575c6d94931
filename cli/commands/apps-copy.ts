import { copyApp } from '../lib/deploys/copies/copy-app.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: {
    from: { is: 'required', summary: 'app or project' },
    to: { is: 'required', summary: 'name of the copy' },
  },
  flags: { 'with-data': { kind: 'boolean', summary: 'also copy its databases and volumes' } },
  details:
    "The copy runs the same release with its own add-ons and volumes, and cannot reach the original's. It keeps the login, and gets no domains or published ports. Its workers and jobs are paused. Repeat the command to finish an interrupted copy.",
  examples: ['kith apps:copy shop shop-staging --with-data'],
  async run(context) {
    const { screen, args, flags } = context;
    const report = await copyApp(context, args.from, args.to, flags['with-data']);
    if (screen.isJson) return screen.json(report);
    for (const text of report.notes) screen.note(text);
    for (const { url } of report.apps) if (url !== null) screen.line(url);
  },
});
