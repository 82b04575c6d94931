import { defineCommand } from '../lib/line/command.ts';
import { applyUpdate } from '../lib/deploys/updates/apply-update.ts';
import { describeOutcome } from '../lib/deploys/updates/guard-update.ts';

export default defineCommand({
  ofApp: true,
  flags: { 'no-backup': { kind: 'boolean', summary: 'do not back up first' } },
  details:
    'If there is anything new, saves a restore point, pulls the images and waits until the dynos stay up. An app of a project stands for the whole project.',
  examples: ['kith updates:apply -a gitea'],
  async run(context) {
    const { screen, flags } = context;
    const app = await context.app();
    const result = await applyUpdate(context, app, !flags['no-backup']);
    if (screen.isJson) screen.json(result);
    else screen.line(describeOutcome(app, app, result));
  },
});
