import { defineCommand } from '../lib/line/command.ts';
import { printExposed } from '../lib/hosts/stolen/print-exposed.ts';

export default defineCommand({
  details:
    'The list starts with `kith peers:remove PEER --stolen`. A secret leaves it when it gets a new value, or when you remove or dismiss it.',
  async run({ api, screen }) {
    printExposed(screen, await api.get('/kith/thefts'));
  },
});
