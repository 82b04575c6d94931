import { defineCommand } from '../lib/line/command.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { formatMoment } from '../lib/print/time.ts';
import { layoutFacts, readLayout } from '../lib/deploys/push/layout.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    num: { short: 'n', value: 'NUM', summary: 'number of builds to show, newest first (default: 10)' },
  },
  async run(context) {
    const { api, screen, flags, world } = context;
    const limit = Math.max(1, parseCount('num', flags.num, 10));
    const range = `created_at ..; max=${limit}, order=desc`;
    const { body: builds, hasMore } = await api.pages(await context.appPath('/builds'), { range, limit });
    if (screen.isJson) return screen.json(builds);
    const app = await context.app();
    const facts = layoutFacts(await readLayout(context));
    if (Object.values(facts).some(Boolean)) screen.facts(facts);
    if (builds.length === 0)
      return screen.line(`${app} has no builds. Create one with \`git push kith main\`.`);
    screen.heading(`${app} Builds`);
    screen.line();
    const colour = { succeeded: screen.paint.green, failed: screen.paint.red, pending: screen.paint.yellow };
    screen.table(
      ['BUILD', 'STATUS', 'VERSION', 'USER', 'CREATED'],
      builds.map((build) => [
        build.id,
        colour[build.status](build.status),
        (build.source_blob.version ?? '').slice(0, 8),
        build.user.email,
        formatMoment(build.created_at, world.now()),
      ]),
    );
    if (hasMore) screen.note('Older builds are not shown. Use --num to see more.');
  },
});
