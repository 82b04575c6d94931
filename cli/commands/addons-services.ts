import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  async run({ api, screen }) {
    const services = await api.get('/addon-services', {
      range: 'name ..; max=1000;',
    });
    if (screen.isJson) return screen.json(services);
    if (services.length === 0)
      return screen.line(
        'No add-on services yet. An admin can register a provider with `kith providers:add MANIFEST`.',
      );
    screen.table(
      ['SERVICE', 'NAME'],
      services.map(({ name, human_name }) => [screen.paint.cyan(name), human_name]),
    );
  },
});
