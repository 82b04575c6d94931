import { defineCommand } from '../lib/line/command.ts';
import { hideInternal } from '../lib/print/hide-internal.ts';

export default defineCommand({
  flags: {
    all: { kind: 'boolean', summary: "also show Kith's database servers, as pipes and --json always do" },
  },
  async run({ api, screen, flags }) {
    const apps = await api.get('/apps', { range: 'name ..; max=1000' });
    if (screen.isJson) return screen.json(apps);
    hideInternal({ screen, flags }, apps, "Kith's database servers", (shown) => {
      if (shown.length === 0)
        return screen.line('There are no apps yet. Create one with `kith apps:create`.');
      screen.heading('Apps');
      screen.line();
      for (const { name, maintenance } of shown) screen.line(maintenance ? `${name} (maintenance)` : name);
    });
  },
});
