import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details: 'The cluster keeps its authority. If you enable the same domain again, devices still trust it.',
  async run({ api, screen }) {
    await screen.finalStep('Disabling the cluster domain', () => api.delete('/kith/https'));
  },
});
