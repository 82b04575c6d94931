import { join, resolve } from 'node:path';
import { exportApp } from '../lib/deploys/export/export-app.ts';
import { ExportFolder } from '../lib/deploys/export/export-folder.ts';
import { readApp } from '../lib/deploys/export/read-app.ts';
import { defineCommand } from '../lib/line/command.ts';
import { newestReleases } from '../lib/deploys/releases.ts';
import { localPath } from '../lib/local-name.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  ofApp: true,
  args: { app: { is: 'optional', sameAs: 'app', summary: 'name of the app; omit it if you use --app' } },
  flags: {
    output: { short: 'o', value: 'FOLDER', summary: 'folder to create (default: APP-export)' },
    skip: { value: 'NAMES', summary: 'volumes and databases to leave out, separated by commas' },
  },
  details:
    'The folder has the source, slug or image, config vars, databases and volumes, and a compose.yaml that runs them without Kith. It is not encrypted. Dynos that mount a volume stop while its files are packed.',
  examples: ['kith export blog', 'kith export blog -o /mnt/disk/blog --skip cache'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const app = await readApp(api, args.app ?? (await context.app()), flags.skip?.split(',') ?? []);
    const path = resolve(
      world.cwd,
      flags.output ?? localPath(world.cwd, `${app.name}-export`, 'Choose another name with --output'),
    );
    using folder = await ExportFolder.open(path);
    const notes = await exportApp(context, app, folder);
    await folder.finish();
    const { version } = app.release;
    if (screen.isJson) return screen.json({ app: app.name, version, path, bytes: folder.bytes, notes });
    for (const note of notes) screen.warn(note);
    const [newest] = await newestReleases(api, `/apps/${app.id}`, 1).catch(() => []);
    if (newest?.fallback?.current)
      screen.warn(`${newest.label} failed, so the export has the code and config vars of v${version}`);
    screen.line(`Exported v${version} of ${app.name}: ${formatSize(folder.bytes)} in ${path}`);
    screen.line(`To run it, see ${join(path, 'README.md')}`);
  },
});
