import type { InstallSource } from '../../../src/api/endpoints/installs.ts';
import type { InstallOrder } from '../../../src/api/install-messages.ts';
import type { InstallResult } from '../../../src/api/install.ts';
import { CATALOGUE_FOLDER, readEntry } from '../deploys/catalogue/entries.ts';
import { installEntry } from '../deploys/catalogue/install-entry.ts';
import { updateEntry } from '../deploys/catalogue/update-entry.ts';
import type { UpOptions } from '../deploys/compose/apply/change.ts';
import { groupApps, projectApps } from '../deploys/compose/apply/project-apps.ts';
import { confineTo } from '../deploys/compose/file/confinement.ts';
import { printStatus, projectStatus, type ServiceStatus } from '../deploys/compose/report.ts';
import { upProject } from '../deploys/compose/up.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { guardUpdate } from '../deploys/updates/guard-update.ts';
import { addVariables } from './add-variables.ts';
import { remoteContext } from './remote-context.ts';
import { applyKept } from '../deploys/compose/kept/apply-kept.ts';
import { isAdopted, readKept } from '../deploys/compose/kept/read-kept.ts';

export async function installCompose(
  order: InstallOrder,
  source: Extract<InstallSource, { type: 'compose' | 'compose_folder' }>,
): Promise<InstallResult> {
  const { peer, variables } = source;
  const { name: project } = order.body;
  using _ = confineTo(order.dir);
  if (variables) addVariables(order.dir, variables);
  const context = await projectContext(order);
  const kept = await readKept(context.api, project);
  const options = { name: project, peer, guardsSecrets: order.body.guard_secrets ?? !isAdopted(kept) };
  const main = kept?.project.entry === null ? kept.latest?.source?.compose_files[0] : undefined;
  // A pasted file is an edit, so that the project keeps its other files and its builds.
  const apply = (more: UpOptions): Promise<unknown> =>
    source.type === 'compose' && options.guardsSecrets && main !== undefined
      ? applyKept(context, project, {
          ...options,
          ...more,
          edit: { files: { [main]: source.file }, variables },
        })
      : upProject(context, { ...options, ...more });
  const app = await appToUpdate(context, order);
  const result =
    app === null
      ? null
      : await guardUpdate(context, { app, backsUp: true }, ({ backUp }) =>
          apply({ pulls: true, pullsHeld: true, beforeChanges: backUp }),
        );
  if (result === null) await apply({});
  const statuses = await projectStatus(context.api, project);
  printStatus(context.screen, statuses);
  return { ...result, apps: appsOf(statuses), notes: [] };
}

export async function installFromCatalogue(
  order: InstallOrder,
  source: Extract<InstallSource, { type: 'catalogue' }>,
): Promise<InstallResult> {
  const { name } = order.body;
  const { answers, url, mirror, peer, backups = true, live_copies = true } = source;
  const entry = readEntry(source.entry, name);
  const { notes, password } = entry;
  using _ = confineTo(CATALOGUE_FOLDER);
  const context = await projectContext(order);
  const choices = { project: name, answers, url, mirror, peer };
  const updated =
    (await appToUpdate(context, order)) === null
      ? null
      : await updateEntry(context, entry, { ...choices, backsUp: true, pullsHeld: true });
  const statuses = await installEntry(context, entry, {
    ...choices,
    backsUp: backups,
    liveCopies: live_copies ? 'if-possible' : 'none',
  });
  return {
    ...updated?.result,
    apps: appsOf(statuses),
    notes:
      password === null ? notes : [...notes, `The password is in the config var \`${password}\` of ${name}.`],
  };
}

/** One of the project's apps, if it exists and the order asks for newer images. */
async function appToUpdate({ api }: Context, { body }: InstallOrder): Promise<string | null> {
  return body.pull === true ? ((await projectApps(api, body.name)).at(-1)?.app ?? null) : null;
}

/** Refuses a project that exists, unless the order is an update. */
async function projectContext(order: InstallOrder): Promise<Context> {
  const { name, update = false } = order.body;
  const context = remoteContext(order);
  if (!update && (await groupApps(context.api, name)).length > 0)
    throw new CliError(`The project "${name}" already exists. Nothing was changed`, {
      hint: 'Choose another name, or choose to update it',
    });
  return context;
}

export function appsOf(statuses: readonly ServiceStatus[]): InstallResult['apps'] {
  return statuses.map(({ app, url, up }) => ({ name: app, url, up }));
}
