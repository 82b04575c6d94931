import { defineCommand } from '../lib/line/command.ts';
import { savePoint } from '../lib/deploys/updates/points.ts';

export default defineCommand({
  ofApp: true,
  details: 'Stops the app or its whole project, backs up the volumes and databases, and starts it again.',
  async run(context) {
    const { screen } = context;
    const app = await context.app();
    const [point] = (await savePoint(context, app, 'manual')).points;
    if (screen.isJson) screen.json(point);
    else screen.line(`To go back to this moment: kith rollback ${point?.id} -a ${app}`);
  },
});
