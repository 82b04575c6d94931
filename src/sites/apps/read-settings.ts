import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton, quantityOf } from '../../ledger/apps/placement-rules.ts';
import { withoutGuess } from '../../ledger/containers/without-guess.ts';
import type { JobSpec } from '../../ledger/jobs/job-types.ts';
import { jobIdOf, jobKey } from '../../ledger/jobs/jobs-of.ts';
import { settingId, type Setting } from '../../ledger/ordered-apps/setting.ts';
import type { View } from '../../ledger/view.ts';
import { shareKey } from '../../ledger/volumes/shares.ts';
import { inheritedBy, standInRules } from '../../ledger/pipelines/review-rules.ts';

/** The settings that differ from their defaults, by `settingId`. All peers list them in the same order. */
export function readSettings(view: View, app: App): ReadonlyMap<string, Setting> {
  const all = [...dynoSettings(app), ...fileSettings(view, app), ...networkSettings(view, app)];
  return new Map(
    all
      .filter(({ value }) => value !== null)
      .map((each) => [settingId(each), each] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );
}

export function keyOfJob(job: JobSpec): string {
  return jobIdOf(jobKey(job));
}

function* dynoSettings(app: App): Generator<Setting> {
  for (const [key, { size }] of app.formation)
    yield {
      kind: 'formation',
      key,
      value: { quantity: quantityOf(app, key), size, isSingleton: isSingleton(app, key) },
    };
  for (const [key, value] of app.checks) yield { kind: 'check', key, value };
  for (const [key, { settings, mayBeRoot, privileges = [] }] of app.containers)
    yield { kind: 'container', key, value: { settings: withoutGuess(settings), mayBeRoot, privileges } };
  for (const {
    cron,
    zone,
    command,
    type,
    size,
    timeoutSeconds,
    overlap,
    isAtMostOnce,
    skipsEntrypoint,
  } of app.jobs.values()) {
    const value = {
      cron,
      zone,
      command,
      type,
      size,
      timeoutSeconds,
      overlap,
      isAtMostOnce,
      ...(skipsEntrypoint && { skipsEntrypoint }),
    };
    yield { kind: 'job', key: keyOfJob(value), value };
  }
  for (const key of app.features) yield { kind: 'feature', key, value: true };
  if (app.autosleep !== 'auto') yield { kind: 'autosleep', key: '', value: app.autosleep };
  if (app.jobPause?.isPaused === true) yield { kind: 'jobPause', key: '', value: true };
}

function* fileSettings(view: View, app: App): Generator<Setting> {
  for (const [type, { files }] of app.containers) {
    for (const [path, file] of files) {
      const content = Buffer.from(file.content).toString('base64');
      yield { kind: 'file', key: shareKey({ type, path }), value: { ...file, content } };
    }
  }
  for (const { name, mount } of app.volumes.values())
    yield { kind: 'mount', key: name, value: mount && { process: mount.type, path: mount.path } };
  for (const [key, { owner, volume: id, isReadOnly }] of app.shares) {
    const volume = view.apps.get(owner)?.volumes.get(id)?.name;
    if (volume !== undefined) yield { kind: 'share', key, value: { owner, volume, isReadOnly } };
  }
}

function* networkSettings(view: View, app: App): Generator<Setting> {
  for (const [key, { number }] of app.ports) yield { kind: 'port', key, value: number };
  for (const [key, { since: _since, hosts: _hosts, ...value }] of app.published)
    yield { kind: 'published', key, value };
  // A site has no pipelines.
  const rules = new Map([...app.routing, ...standInRules(app, inheritedBy(view, app))]);
  for (const [key, value] of rules) yield { kind: 'rule', key, value };
  yield { kind: 'redirect', key: '', value: app.redirect };
  yield { kind: 'hsts', key: '', value: app.hsts };
  if (app.group === null) return;
  const { id, name, services, isOpen, networks } = app.group;
  const value = { id, name, services, ...(isOpen === true && { isOpen }), ...(networks && { networks }) };
  yield { kind: 'group', key: '', value };
}
