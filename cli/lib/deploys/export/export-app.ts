import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import { slugFor } from '../../../../src/ledger/releases/type-images.ts';
import { failOnStall } from '../../api/stall.ts';
import { envLine } from '../env-file.ts';
import type { Context } from '../../line/context.ts';
import { COPY_MS } from '../../data/volumes.ts';
import { checkOut } from './check-out.ts';
import { composeFile, configFile } from './compose-files.ts';
import { downloadCode } from './download-code.ts';
import type { ExportFolder } from './export-folder.ts';
import { ExportImages } from './export-images.ts';
import { ImageFolder } from './image-folder.ts';
import { layoutOf, type Layout } from './layout.ts';
import type { Process } from './process-service.ts';
import { volumesOf, type Member, type Project } from './project.ts';
import type { ExportedApp } from './read-app.ts';
import type { ExportedApps } from './read-apps.ts';
import { leftBehind, readme } from './readme.ts';
import { offerSkip, saveDatabases, saveFiles, saveVolumes } from './save-data.ts';

type SavedApp = Member & { readonly images: ExportImages; readonly notes: readonly string[] };
type Folders = { readonly folder: ExportFolder; readonly images: ImageFolder };

/** Fills the folder, compose.yaml last. Returns notes on what the export lacks. */
export async function exportApp(
  context: Context,
  { apps, ...facts }: ExportedApps,
  folder: ExportFolder,
): Promise<readonly string[]> {
  const parts = { api: context.api, screen: context.screen, folder, images: new ImageFolder(folder) };
  const [first, ...others] = apps;
  const main = await saveApp(context, parts, first, layoutOf(first, apps));
  const members: [SavedApp, ...SavedApp[]] = [main];
  for (const app of others)
    members.push(await saveApp(context, parts, app, layoutOf(app, apps)).catch(offerSkip(app.name)));
  const volumes = volumesOf(members);
  const project: Project = {
    ...facts,
    members,
    stamp: randomBytes(4).toString('hex'),
    databases: await saveDatabases(parts, members),
    tarImage: volumes.length === 0 ? null : await tarImageOf(members),
  };
  // This stops dynos, so it comes after the other downloads have succeeded.
  await saveVolumes(parts, volumes);
  await parts.images.finish();
  await folder.write('config.yaml', configFile(project));
  const notes = [
    ...new Set(members.flatMap((each) => [...each.notes, ...each.images.notes])),
    ...leftBehind(project),
  ];
  const arches = [...new Set(members.map(({ images }) => images.arch))].filter((arch) => arch !== 'any');
  const entries = await readdir(folder.path('.'));
  await folder.write(
    'README.md',
    readme(project, { arches, hasImages: !parts.images.isEmpty, entries, notes }),
  );
  await folder.write('compose.yaml', composeFile(project));
  return notes;
}

/** Saves all of an app but its data. */
async function saveApp(
  context: Context,
  folders: Folders,
  app: ExportedApp,
  layout: Layout,
): Promise<SavedApp> {
  const [{ api, screen }, { folder }, { suffix }] = [context, folders, layout];
  const code = await screen.progress(`Saving the code of ${screen.app(app.name)}`, async () => {
    const transfer = await api.stream(`/kith/apps/${app.id}/slugs/${app.slugId}/transfer`, {
      timeoutMs: COPY_MS,
    });
    return await downloadCode(failOnStall(transfer), folders.images, suffix);
  });
  const notes = await checkOut(context, app.name, code.slug, folder, suffix);
  const images = new ExportImages({ ...folders, api, screen, app, code, suffix });
  const lines = Object.entries(app.config).map(([key, value]) => `${envLine(key, value)}\n`);
  await folder.write(`config${suffix}.env`, lines.join(''));
  return {
    app,
    layout,
    images,
    notes,
    commit: code.slug.commit,
    processes: await processesOf(code.slug, images),
    files: code.slug.format === 'image' ? await saveFiles(folder, app, suffix) : [],
  };
}

/** A stack is large, so the export gets one only if none of its images can unpack the volumes. */
async function tarImageOf(members: readonly [SavedApp, ...SavedApp[]]): Promise<string> {
  const withStack = members.find(({ images }) => images.hasStack);
  if (withStack !== undefined) return await withStack.images.withTar();
  for (const { images } of members) {
    const own = await images.ownWithTar();
    if (own !== null) return own;
  }
  return await members[0].images.withTar();
}

async function processesOf(slug: SlugRef, images: ExportImages): Promise<readonly Process[]> {
  const processes: Process[] = [];
  for (const [type, command] of Object.entries(slug.processTypes))
    processes.push({
      type,
      command,
      isPulled: slugFor(slug, type).origin !== undefined,
      webPort: type === 'web' ? slug.webPort : undefined,
      wantsBuffering: slug.wantsBuffering === true,
      ...(await images.ofType(type)),
    });
  return processes;
}
