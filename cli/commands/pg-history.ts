import { HISTORY_PATH, showHistory } from '../lib/data/databases/history.ts';
import { SERVER_FLAGS } from '../lib/data/databases/server-flags.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  flags: SERVER_FLAGS,
  details: 'The history consists of the base backups and WAL that `kith pg:rollback` uses.',
  async run({ api, screen }) {
    showHistory(screen, await api.get(HISTORY_PATH));
  },
});
