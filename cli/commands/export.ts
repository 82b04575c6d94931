import { join, resolve } from 'node:path';
import { exportApp } from '../lib/deploys/export/export-app.ts';
import { ExportFolder } from '../lib/deploys/export/export-folder.ts';
import { readApps } from '../lib/deploys/export/read-apps.ts';
import { defineCommand } from '../lib/line/command.ts';
import { newestReleases } from '../lib/deploys/releases.ts';
import { localPath } from '../lib/local-name.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  ofApp: true,
  args: { app: { is: 'optional', sameAs: 'app', summary: 'name of the app; omit it if you use --app' } },
  flags: {
    output: { short: 'o', value: 'FOLDER', summary: 'folder to create (default: APP-export)' },
    skip: { value: 'NAMES', summary: 'volumes, databases and other apps to leave out, separated by commas' },
    with: { value: 'APPS', summary: 'further apps of its project to take along, separated by commas' },
  },
  details:
    'The folder has the source, slug or image, config vars, databases and volumes, and a compose.yaml that runs them without Kith. An app of a project takes along the services that it needs. The folder is not encrypted. Dynos that mount a volume stop while its files are packed.',
  examples: ['kith export blog', 'kith export blog -o /mnt/disk/blog --skip cache'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const choice = { skip: flags.skip?.split(',') ?? [], add: flags.with?.split(',') ?? [] };
    const read = await readApps(api, args.app ?? (await context.app()), choice);
    const [app, ...others] = read.apps;
    const included = others.map(({ name }) => name);
    const path = resolve(
      world.cwd,
      flags.output ?? localPath(world.cwd, `${app.name}-export`, 'Choose another name with --output'),
    );
    using folder = await ExportFolder.open(path);
    const notes = await exportApp(context, read, folder);
    await folder.finish();
    const { version } = app.release;
    if (screen.isJson)
      return screen.json({ app: app.name, version, included, path, bytes: folder.bytes, notes });
    for (const note of notes) screen.warn(note);
    const [newest] = await newestReleases(api, `/apps/${app.id}`, 1).catch(() => []);
    if (newest?.fallback?.current)
      screen.warn(`${newest.label} failed, so the export has the code and config vars of v${version}`);
    const along = included.length === 0 ? '' : ` with ${included.join(', ')}`;
    screen.line(`Exported v${version} of ${app.name}${along}: ${formatSize(folder.bytes)} in ${path}`);
    screen.line(`To run it, see ${join(path, 'README.md')}`);
  },
});
