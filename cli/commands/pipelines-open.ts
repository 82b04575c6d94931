import { defineCommand } from '../lib/line/command.ts';
import { findPipeline, placesIn } from '../lib/deploys/pipelines.ts';
import { urlToOpen } from '../../src/lib/names/app-urls.ts';

export default defineCommand({
  args: { pipeline: { is: 'required', summary: 'name or id' } },
  details: 'Prints the stage and URL of each app, one app per line.',
  async run({ api, screen, args }) {
    const { id } = await findPipeline(api, args.pipeline);
    const places = await placesIn(api, id);
    if (screen.isJson) return screen.json(places.map(({ app, stage }) => ({ stage, url: app.web_url })));
    screen.lines(places.map(({ app, stage }) => `${stage.padEnd(11)} ${screen.paint.cyan(urlToOpen(app))}`));
  },
});
