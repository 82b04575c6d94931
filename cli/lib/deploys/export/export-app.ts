import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import { slugFor } from '../../../../src/ledger/releases/type-images.ts';
import { failOnStall } from '../../api/stall.ts';
import { envLine } from '../env-file.ts';
import type { Context } from '../../line/context.ts';
import { COPY_MS } from '../../data/volumes.ts';
import { checkOut } from './check-out.ts';
import { composeFile, configFile, type Project } from './compose-files.ts';
import { downloadCode } from './download-code.ts';
import type { ExportFolder } from './export-folder.ts';
import { ExportImages } from './export-images.ts';
import { ImageFolder } from './image-folder.ts';
import type { Process } from './process-service.ts';
import type { ExportedApp } from './read-app.ts';
import { leftBehind, readme } from './readme.ts';
import { saveDatabases, saveFiles, saveVolumes } from './save-data.ts';

/** Fills the folder, compose.yaml last. Returns notes on what the export lacks. */
export async function exportApp(
  context: Context,
  app: ExportedApp,
  folder: ExportFolder,
): Promise<readonly string[]> {
  const { api, screen } = context;
  const parts = { api, screen, app, folder, images: new ImageFolder(folder) };
  const code = await screen.progress(`Saving the code of ${screen.app(app.name)}`, async () =>
    downloadCode(
      await api
        .stream(`/kith/apps/${app.id}/slugs/${app.slugId}/transfer`, { timeoutMs: COPY_MS })
        .then(failOnStall),
      parts.images,
    ),
  );
  const sourceNotes = await checkOut(context, app.name, code.slug, folder.path('source'));
  const chosen = new ExportImages({ ...parts, code });
  const project: Project = {
    app,
    stamp: randomBytes(4).toString('hex'),
    commit: code.slug.commit,
    processes: await processesOf(code.slug, chosen),
    tarImage: app.volumes.length === 0 ? null : await chosen.withTar(),
    files: code.slug.format === 'image' ? await saveFiles(parts) : [],
    databases: await saveDatabases(parts, chosen),
  };
  // This stops dynos, so it comes after the other downloads have succeeded.
  await saveVolumes(parts);
  await parts.images.finish();
  await folder.write(
    'config.env',
    Object.entries(app.config)
      .map(([key, value]) => `${envLine(key, value)}\n`)
      .join(''),
  );
  await folder.write('config.yaml', configFile(project));
  const notes = [...sourceNotes, ...chosen.notes, ...leftBehind(project)];
  const entries = await readdir(folder.path('.'));
  await folder.write(
    'README.md',
    readme(project, { arch: chosen.arch, hasImages: !parts.images.isEmpty, entries, notes }),
  );
  await folder.write('compose.yaml', composeFile(project));
  return notes;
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
