import { ENGINES } from '../../src/lib/databases/engines.ts';
import { HISTORY_PATH, showHistory } from '../lib/data/databases/history.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  flags: {
    confirm: confirmFlag('NAME', `${ENGINES.postgresql.provider}, to confirm`),
  },
  async run({ api, screen, flags, world }) {
    await confirm(
      world,
      ENGINES.postgresql.provider,
      flags.confirm,
      'This deletes the history, so no database can be rolled back',
    );
    showHistory(screen, await api.patch(HISTORY_PATH, { enabled: false }));
  },
});
