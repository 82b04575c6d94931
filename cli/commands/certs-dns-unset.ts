import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details: 'Wildcard certificates are no longer renewed. Other domains return to HTTP-01.',
  async run({ api, screen }) {
    await screen.finalStep('Removing the DNS hook', () => api.delete('/kith/acme/dns'));
  },
});
