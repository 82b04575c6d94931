import { waitForDynos } from '../lib/deploys/push/wait-for-dynos.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    'If a dyno keeps crashing or the release is held back, fails and prints the reason. Idle dynos count as ready. During a canary, waits for the dynos of both releases.',
  flags: {
    type: { short: 't', value: 'TYPE', summary: 'wait for one process type only' },
    strict: { kind: 'boolean', summary: 'fail if the newest release has failed for any reason' },
    timeout: { value: 'TIME', summary: 'give up after this long, such as 90s (default: 10m)' },
  },
  async run(context) {
    const { screen, flags } = context;
    const dynos = await waitForDynos(context, flags);
    if (screen.isJson) screen.json(dynos);
  },
});
