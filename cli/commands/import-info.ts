import type { ImportStage } from '../../src/ledger/imports/import-types.ts';
import { defineCommand } from '../lib/line/command.ts';

const STAGES: Readonly<Record<ImportStage, string>> = {
  preview: 'waiting for the cutover',
  frozen: 'cutover unfinished: the source may be stopped',
  copied: 'cutover unfinished: the data is here',
  done: 'cut over',
};

export default defineCommand({
  ofApp: true,
  details: 'The releases are notes. You cannot roll back to them.',
  async run(context) {
    const { api, screen } = context;
    const path = `/kith${await context.appPath('/import')}` as const;
    const record = await api.get(path);
    const releases = await api.get(`${path}/releases`);
    if (screen.isJson) return screen.json({ ...record, releases });
    screen.heading(`${record.app.name} Import`);
    screen.facts({
      Source: `${record.source.name} at ${record.source.platform}`,
      Stage: STAGES[record.stage],
    });
    screen.line();
    screen.table(
      ['V', 'DESCRIPTION', 'USER', 'CREATED'],
      releases.map(({ version, description, user, at }) => [`v${version}`, description, user, at]),
    );
  },
});
