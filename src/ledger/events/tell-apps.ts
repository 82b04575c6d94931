/* Commands, URLs and the values of rules may hold secrets, so no sentence quotes them. */
import type { AppId } from '../../ids.ts';
import { firstAttachRequest } from '../addons/attachments.ts';
import type { OpBodyOf } from '../op.ts';
import type { PointHead, PointJob } from '../restore-points/point-types.ts';
import type { Telling } from './event-types.ts';
import { added, began, change, did, keysOf, setOrRemoved, tell, turned, type Tellers } from './words.ts';
import { KITH_USER } from './actor.ts';

export const APP_TELLERS = {
  'app.create': ({ name }) => did('create', change`Created the app ${name}`),
  'app.update': tellSettings,
  'app.destroy': () => did('destroy', change`Destroyed the app`),
  'app.restore': ({ losses }) => [
    did('revive', change`Restored the app from the trash`),
    // The sentences may name other apps, which this app's viewers must not learn of.
    ...(losses.length === 0 ? [] : [tell('change', 'warning')`Some of its settings or data did not return`]),
  ],
  'app.end': null,
  'app.purge': () => did('purge', change`Deleted the app from the trash`),
  'app.ordered': null,
  'collaborator.set': ({ user, permissions }) =>
    permissions === null
      ? change`Removed the access of ${user}`
      : change`Gave ${user} access: ${permissions.join(', ')}`,

  release: (body, { id }) => (body.cause === 'create' ? null : { ...tellRelease(body), release: id }),
  'release.attempt': null,
  'release.settle': null,
  'release.outcome': null,
  'variant.set': null,
  'variant.attempt': null,
  'slug.create': null,
  'build.record': ({ status, release }) =>
    status === 'failed' && release === null ? did('deploy', tell('deploy', 'error')`A build failed`) : null,
  'buildpacks.set': () => change`Changed the buildpacks`,
  'layout.set': () => change`Changed the build settings`,
  'canary.set': ({ order }) => tell('deploy')`${order === null ? 'Ended' : 'Set'} the canary`,
  'registry.tag': ({ type, tag, image }) =>
    change`${image === null ? 'Removed' : 'Pushed'} the image ${type}:${tag}`,
  'image.updates': ({ updates }) => change`${turned(updates?.isAutomatic === true)} automatic updates`,
  'image.trial': tellTrial,
  'point.job': ({ app, job }) =>
    onceFor(
      job,
      app,
      {
        preparing: tellStart(job),
        saving: null,
        abandoned: did(
          tellStart(job).deed ?? 'data',
          tell('backup', 'error')`Failed to save a restore point`,
        ),
        restoring: null,
        broken: did('return', tell('update', 'error')`Failed to go back to a restore point`),
        succeeded:
          job.to === null
            ? did('data', tell('backup')`Saved the restore point ${job.id}`)
            : did('return', tell('update')`Went back to the restore point ${job.to}`),
      }[job.stage],
    ),
  // The op that saves a point precedes the update, so it cannot tell the outcome.
  'point.set': ({ app, point }, { parents }) =>
    point?.reason === 'update' && parents.length > 0
      ? onceFor(
          point,
          app,
          {
            open: null,
            succeeded: did('update', tell('update', 'good')`The update succeeded`),
            failed: did('update', tell('update', 'error')`The update failed`),
          }[point.outcome],
        )
      : null,
  'repository.set': ({ settings }) => change`${setOrRemoved(settings)} the connection to a git repository`,
  'repository.ask': null,
  'repository.report': null,
  'coupling.set': ({ coupling }) => change`${setOrRemoved(coupling)} the app's stage in a pipeline`,
  'setup.create': null,
  'setup.settle': null,
  'import.set': null,
  'import.releases': () => change`Imported the list of earlier releases`,

  'project.revise': ({ number, apps, status }) => ({
    ...(status === 'succeeded' ? did : began)(
      'compose',
      tell('deploy')`Saved revision ${number} of the project`,
    ),
    apps,
  }),
  'project.run': ({ status, apps }) =>
    ({
      unfinished: null,
      succeeded: { ...did('compose', tell('deploy')`Applied the project's Compose file`), apps },
      failed: {
        ...did('compose', tell('deploy', 'error')`Could not apply the project's Compose file`),
        apps,
      },
    })[status],

  'formation.scale': ({ type, quantity, size }) => change`Scaled ${type} to ${quantity} (${size})`,
  'formation.restart': ({ type, index }) =>
    change`Restarted ${type ?? 'all dynos'}${index === null ? '' : `.${index}`}`,
  'formation.autosleep': () => change`Changed when the app sleeps`,
  'formation.singleton': ({ type, on }) => change`${turned(on)} the singleton rule for ${type}`,
  'stack.footing': ({ footing: { held, earlier, move, waitsSince, missed } }, { actor }) => {
    if (actor !== undefined)
      return held === undefined
        ? change`Ended the hold on the former stack`
        : tell('change', 'warning')`Put the app on hold on its former stack`;
    if (waitsSince !== undefined || missed !== undefined || held?.isAsked === true) return null;
    if (move !== undefined && move.doneAt === undefined) return null;
    if (held !== undefined) return tell('update', 'warning')`Held the new stack back`;
    return earlier === undefined ? null : tell('update')`Took the new stack`;
  },
  'formation.pin': ({ type, pin }) => change`${pin === null ? 'Unpinned' : 'Pinned'} ${type}`,
  'container.set': ({ type }) => change`Changed the container settings of ${type}`,
  'container.root': ({ type, on }) => change`${on ? 'Allowed' : 'No longer allowed'} ${type} to run as root`,
  'container.privileges': ({ type }) => change`Changed the privileges of ${type}`,
  'container.file': ({ type, path, file }) => change`${setOrRemoved(file)} the file ${path} of ${type}`,
  'check.set': ({ type }) => change`Changed the health checks of ${type}`,
  'job.add': () => change`Added a scheduled job`,
  'job.remove': () => change`Removed a scheduled job`,
  'job.pause': ({ isPaused }) => change`${isPaused ? 'Paused' : 'Resumed'} the scheduled jobs`,
  'drain.add': () => change`Added a log drain`,
  'drain.remove': () => change`Removed a log drain`,

  'domain.add': ({ hostname }) => change`Added the domain ${hostname}`,
  'domain.remove': ({ hostname }) => change`Removed the domain ${hostname}`,
  'domain.update': () => change`Changed the certificate of a domain`,
  'cert.set': () => change`Installed a certificate`,
  'cert.remove': () => change`Removed a certificate`,
  'acm.set': ({ on }) => change`${turned(on)} automatic certificates`,
  'acm.fail': null,
  'acme.challenge': null,
  'redirect.set': () => change`Changed the redirect to HTTPS`,
  'hsts.set': ({ hsts }) => change`${setOrRemoved(hsts)} HSTS`,
  'routing.set': ({ changes }) => change`Changed the routing rules: ${keysOf(changes)}`,
  'group.set': ({ group }) => change`${setOrRemoved(group)} the service names`,
  'port.set': ({ type, number }) => change`${added(number !== null)} the internal port of ${type}`,
  'port.publish': ({ first, protocol }) => change`Published port ${first}/${protocol}`,
  'port.unpublish': ({ first, protocol }) => change`Unpublished port ${first}/${protocol}`,
} satisfies Partial<Tellers>;

/** Each field has a line, so that the compiler refuses a new setting that leaves no event. */
function tellSettings({
  name,
  owner,
  maintenance,
  stack,
  isCopied,
  features = {},
}: OpBodyOf<'app.update'>): Telling[] {
  const told: Record<Exclude<keyof OpBodyOf<'app.update'>, 'kind' | 'app'>, Telling | false> = {
    name: name !== undefined && change`Renamed the app to ${name}`,
    owner: owner !== undefined && change`Transferred the app to ${owner}`,
    maintenance: maintenance !== undefined && change`${turned(maintenance)} maintenance mode`,
    stack: stack !== undefined && change`Set the stack to ${stack}`,
    features: keysOf(features) !== '' && change`Changed the feature ${keysOf(features)}`,
    // It comes with `stack`.
    namesStack: false,
    // These are only stored, so that they read back.
    given: false,
    isCopied: isCopied === true && change`Finished the copy`,
  };
  return Object.values(told).filter((each) => each !== false);
}

function tellRelease({ cause, description, slug, attachments = {}, request }: OpBodyOf<'release'>): Telling {
  if (slug !== null) {
    const told = tell('deploy')`${description}`;
    if (slug.origin === undefined) return did('deploy', told);
    if (cause === 'rollback') return did('rollback', told);
    return { ...did('pull', told), ...(request !== null && { jobs: [request] }) };
  }
  const addon = Object.values(attachments)[0]?.addon;
  const isFirst = addon !== undefined && request === firstAttachRequest(addon);
  return { ...change`${description}`, ...(isFirst && { jobs: [addon] }) };
}

function tellTrial({ trial }: OpBodyOf<'image.trial'>): Telling | null {
  const told = {
    watching: began('update', tell('update')`Began an automatic update`),
    // An update is also kept if Kith could not judge it.
    kept: did('update', tell('update')`Kept the automatic update`),
    restoring: null,
    undone: did('update', tell('update', 'error')`The automatic update failed`),
  }[trial.state];
  return told && { ...told, jobs: [trial.request, trial.point ?? []].flat(), isAutomatic: true };
}

function tellStart({ reason, to, isUnattended }: PointJob): Telling {
  if (to !== null) return began('return', tell('update')`Began to go back to the restore point ${to}`);
  if (reason === 'manual' || isUnattended === true)
    return began('data', tell('backup')`Began to save a restore point`);
  return began('update', tell('update')`Began ${reason === 'retry' ? 'the update again' : 'an update'}`);
}

/** Each app of a project gets the same op, which an agent may write for the user. */
function onceFor({ id, to, apps, user }: PointHead, app: AppId, told: Telling | null): Telling | null {
  // When Kith goes back by itself, that is the end of its update.
  const jobs = user === KITH_USER && to !== null ? [id, to] : [id];
  return told === null || app !== apps[0]
    ? null
    : { ...told, apps, user: user === KITH_USER ? null : user, jobs, ...(to !== null && { point: to }) };
}
