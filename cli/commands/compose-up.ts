import { resolve } from 'node:path';
import { applyChanges } from '../lib/compose/apply/apply.ts';
import type { UpOptions } from '../lib/compose/apply/change.ts';
import { comparePlan, stepsOf } from '../lib/compose/apply/compare.ts';
import { projectApps } from '../lib/compose/apply/project-apps.ts';
import { COPY_MIB_DEFAULT } from '../lib/compose/apply/fill-changes.ts';
import { CONSENT_FLAGS, planWithConsent } from '../lib/compose/consent.ts';
import { findProject, PROJECT_FLAGS } from '../lib/compose/file/project.ts';
import { planFiles } from '../lib/compose/plan/plan-project.ts';
import type { Plan } from '../lib/compose/plan/plan-types.ts';
import { printChanges, printNotes, printStatus, projectStatus, runReport } from '../lib/compose/report.ts';
import { OWNER_FLAGS } from '../lib/foreign-apps.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { readShares } from '../lib/data/volumes.ts';
import { REPLICATE_FLAGS, replicateVolumes } from '../lib/compose/apply/replicate.ts';

export default defineCommand({
  args: { services: { is: 'rest', summary: 'only these services and their dependencies' } },
  flags: {
    ...PROJECT_FLAGS,
    ...OWNER_FLAGS,
    ...CONSENT_FLAGS,
    profile: { kind: 'list', value: 'PROFILE', summary: 'also start the services of this profile' },
    'dry-run': { kind: 'boolean', summary: 'show the changes without making them' },
    pull: { kind: 'boolean', summary: 'deploy newer images of the same tags' },
    peer: { kind: 'string', value: 'PEER', summary: 'host for new volumes and devices' },
    ...REPLICATE_FLAGS,
    'no-start': { kind: 'boolean', summary: 'set up the apps without starting them' },
    'split-volumes': { kind: 'boolean', summary: 'give services that share a volume one each' },
    'copy-limit': {
      kind: 'string',
      value: 'MIB',
      summary: `largest folder to copy (default: ${COPY_MIB_DEFAULT})`,
    },
    recopy: { kind: 'list', value: 'FOLDER', summary: "replace the files in this mounted folder's volume" },
    detach: { kind: 'boolean', short: 'd', summary: 'no effect: services always run in the background' },
  },
  details:
    'Each service becomes an app. Prints what has no equivalent, does the rest, and waits until the services are up. Repeat the command to apply changes or to continue an interrupted run.',
  examples: [
    'kith compose:up --dry-run',
    'kith compose:up --allow ports,folders',
    'kith compose:up -f compose.yaml -f production.yaml -p shop',
  ],
  async run(context) {
    const { screen, flags, args, world } = context;
    const found = findProject(world, flags);
    const plan = await planWithConsent(
      context,
      found.name,
      (consent) => planFiles(found, { ...consent, services: args.services, profiles: flags.profile }),
      flags,
    );
    printNotes(screen, plan.notes);
    for (const { at, text } of plan.notes) world.remoteUser?.warn(`${at}: ${text}`);
    const options: UpOptions = {
      peer: flags.peer,
      owners: flags.owner,
      pulls: flags.pull,
      isDryRun: flags['dry-run'],
      staysStopped: flags['no-start'],
      splitsVolumes: flags['split-volumes'],
      copyMiBMax: parseCount('copy-limit', flags['copy-limit'], COPY_MIB_DEFAULT),
      recopied: flags.recopy.map((folder) => mustBeMounted(plan, folder, world.cwd)),
    };
    const changes = await comparePlan(context, plan, options);
    if (flags['dry-run']) {
      if (screen.isJson) screen.json(runReport(plan, changes));
      else printChanges(screen, changes);
      if (flags.replicate) screen.note('Each volume would get a live copy');
      await warnOfOrphans(context, plan);
      return mustNotBeBlocked(plan);
    }
    mustNotBeBlocked(plan);
    // Each further round follows the deploy of an image that declares volumes, which happens once per service.
    for (let left = changes; (await applyChanges(context, left)) === 'outdated';)
      left = await comparePlan(context, plan, { ...options, recopied: [], isRepeated: true });
    if (flags.replicate)
      await replicateVolumes(
        context,
        changes.map(({ service }) => service.app),
      );
    await warnOfOrphans(context, plan);
    if (screen.isJson) return screen.json(runReport(plan, changes));
    if (changes.flatMap(stepsOf).length === 0 && !flags.replicate) screen.note('Nothing to change');
    printStatus(screen, await projectStatus(context.api, plan.project));
  },
});

function mustNotBeBlocked({ notes }: Plan): void {
  const blocker = notes.find(({ blocks }) => blocks);
  if (blocker !== undefined)
    throw new CliError(`Cannot apply ${blocker.at}. Nothing was changed`, { hint: blocker.text });
}

function mustBeMounted({ stores }: Plan, folder: string, cwd: string): string {
  const seeded = stores.filter(({ seed }) => seed !== null);
  const found =
    seeded.find(({ seed }) => seed === resolve(cwd, folder)) ?? seeded.find(({ key }) => key === folder);
  if (found !== undefined) return found.source;
  throw new UsageError(
    `No service mounts the folder ${resolve(cwd, folder)}`,
    'Use a folder that exists and is listed under "volumes"',
  );
}

async function warnOfOrphans({ api, screen }: Context, { project, declared }: Plan): Promise<void> {
  for (const { app, marker } of await projectApps(api, project)) {
    const { service } = marker;
    if (declared.includes(service)) continue;
    const isLending = (await readShares(api, app)).some((share) => share.app.name !== app);
    screen.warn(
      isLending
        ? `The service ${service} is no longer in the file. Keep the app ${app}, because others use its volumes`
        : `The service ${service} is no longer in the file. To destroy it: kith compose:down ${service} --volumes -p ${project}`,
    );
  }
}
