import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    'The app loses its service names and its access to the rest of the group. Its dynos restart. The owner of a group can also remove the apps of other users.',
  async run(context) {
    const { api, screen } = context;
    const left = await api.delete(`/kith${await context.appPath('/service-names')}`);
    if (screen.isJson) return screen.json(left);
    screen.line(`${screen.app(left.app.name)} is no longer in a group`);
  },
});
