import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details: 'The cluster keeps its authority. If you enable the same domain again, devices still trust it.',
  async run({ api, screen }) {
    const https = await screen.progress('Disabling the cluster domain', () => api.delete('/kith/https'));
    if (screen.isJson) screen.json(https);
  },
});
