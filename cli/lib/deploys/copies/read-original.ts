import type { AttachmentResource } from '../../../../src/api/addons/addon.ts';
import type { AppResource } from '../../../../src/api/app.ts';
import type { ProjectResource } from '../../../../src/api/projects/project.ts';
import { describeApp, type Description } from '../../../../src/deploys/setups/describe-app.ts';
import { readSecrets } from '../../../../src/deploys/setups/read-kith.ts';
import type { Secrets } from '../../../../src/deploys/setups/setup-types.ts';
import { APP_NAME_PATTERN } from '../../../../src/ids.ts';
import { shortName } from '../../../../src/lib/names/short-name.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { markerOf } from '../compose/apply/marker.ts';
import { groupApps } from '../compose/apply/project-apps.ts';
import { isAdmin } from '../compose/consent.ts';
import { copiedSetup, type CopiedSetup } from './copied-setup.ts';

/** One app to copy. */
export type Pair = Pick<Description, 'setup' | 'config'> & {
  readonly original: AppResource;
  readonly secrets: Secrets;
  readonly attachments: readonly AttachmentResource[];
  /** The copy's name. */
  readonly name: string;
  readonly copied: CopiedSetup;
  /** An earlier run has copied the data. */
  readonly isFinished: boolean;
};

export type Original = {
  /** Null for a single app. */
  readonly project: ProjectResource | null;
  /** In the order of starting. */
  readonly pairs: readonly Pair[];
};

/**
 * Reads an app or a project, and changes nothing.
 * @throws CliError if the copy cannot be made, or if its name belongs to something else
 */
export async function readOriginal(context: Context, from: string, to: string): Promise<Original> {
  const { api } = context;
  if (!APP_NAME_PATTERN.test(to))
    throw new UsageError(`Invalid name "${to}"`, 'Use 3 to 30 lower-case letters, digits and dashes');
  const project = await orAbsent(api.get(`/kith/projects/${encodeURIComponent(from)}`));
  if (project?.entry === null && project.revisions[0]?.has_source !== true)
    throw new CliError(`Kith does not have the files of "${from}", which its copy needs`, {
      hint: "Run `kith compose:up` in the project's folder",
    });
  const apps = await Promise.all(
    (project?.services.map(({ app }) => app.id) ?? [from]).map((app) =>
      api.get(`/apps/${encodeURIComponent(app)}`),
    ),
  );
  const names = new Map(
    apps.map(({ name }, at) => [
      name,
      project === null || name === project.name ? to : shortName(`${to}-${project.services[at]?.service}`),
    ]),
  );
  const pairs: Pair[] = [];
  for (const original of apps) {
    const { setup, config } = await describeApp(api, original.id);
    const whole = markerOf(config)?.project;
    if (project === null && whole !== undefined)
      throw new CliError(`"${from}" is a service of the project "${whole}"`, {
        hint: `Copy the project: kith apps:copy ${whole} ${to}`,
      });
    const name = names.get(original.name) ?? to;
    pairs.push({
      original,
      setup,
      config,
      secrets: await readSecrets(api, original.id, setup.kith),
      attachments: await api.get(`/apps/${original.id}/addon-attachments`),
      name,
      copied: copiedSetup(setup.kith, to, names),
      isFinished: await isFinishedCopy(context, name, original),
    });
  }
  await mustHaveOwnGroup(context, to, pairs);
  await mustBeAbleToGrant(context, pairs);
  return { project, pairs };
}

async function isFinishedCopy({ api }: Context, name: string, original: AppResource): Promise<boolean> {
  const app = await orAbsent(api.get(`/apps/${name}`));
  if (app === null || app.copy?.of === original.id) return app?.copy?.finished === true;
  throw new CliError(
    `The app "${name}" exists, and is not a copy of "${original.name}". Nothing was changed`,
    {
      hint: 'Choose another name',
    },
  );
}

async function mustHaveOwnGroup({ api }: Context, group: string, pairs: readonly Pair[]): Promise<void> {
  if (pairs.some(({ isFinished }) => isFinished)) return;
  const stranger = (await groupApps(api, group)).find((app) => pairs.every(({ name }) => name !== app));
  if (stranger !== undefined)
    throw new CliError(`"${group}" is already the project or group of "${stranger}". Nothing was changed`, {
      hint: 'Choose another name',
    });
}

/** The agent checks this too, but only halfway through. */
async function mustBeAbleToGrant(context: Context, pairs: readonly Pair[]): Promise<void> {
  const privileged = pairs.find(({ copied }) =>
    Object.values(copied.kith.containers ?? {}).some(
      ({ root, privileges = [] }) => root === true || privileges.length > 0,
    ),
  );
  if (privileged !== undefined && !(await isAdmin(context)))
    throw new CliError(
      `"${privileged.original.name}" may run as root or has privileges, which only an admin can give its copy. Nothing was changed`,
      { hint: 'Ask an admin to make the copy' },
    );
}
