/* The exposed secrets that people gave to Kith, or that they copied from it to another system. Only they can change them. */
import { isKithServer } from '../../lib/databases/servers.ts';
import { sealedIn, shownUrl } from '../../lib/names/secret-url.ts';
import { attachmentVars } from '../addons/attachments.ts';
import type { App } from '../apps/app-types.ts';
import { activeBackupSchedules } from '../backups/backup-duties.ts';
import { backupSubjectText } from '../backups/describe-backup.ts';
import type { Sealed } from '../values.ts';
import { siteVarsOf } from '../rollouts/rollout-secrets.ts';
import type { View } from '../view.ts';
import { isExposed, type Exposed } from './exposed.ts';
import { isSameSealed } from '../same-sealed.ts';
import { isOfficeTarget } from '../backups/backup-sites.ts';
import { currentRelease } from '../releases/current-release.ts';
import { readyFallback } from '../outcomes/fallback.ts';
import { newestOutcome } from '../outcomes/outcome-of.ts';
import type { Release } from '../releases/release-types.ts';
import { runningConfig } from '../traffic/addon-changes.ts';

type Setting = readonly [sealed: Sealed | null | undefined, name: string, hint: string];

/** The usual images of databases read these only when they create their files. */
const FIRST_PASSWORD = /^(?:POSTGRES|MYSQL|MARIADB|MONGO_INITDB)_\w*PASSWORD$/;

export function exposedSettings(view: View): readonly Exposed[] {
  const apps = [...view.apps.values()]
    .filter(({ destroyed }) => !destroyed)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return [...ofBackups(view), ...ofCluster(view), ...apps.flatMap((app) => [...ofApp(view, app)])].flatMap(
    ([sealed, name, hint]) =>
      sealed && isExposed(view, sealed) ? [{ name, sealed, by: 'owner', hint }] : [],
  );
}

function* ofBackups(view: View): Generator<Setting> {
  // The office chooses that passphrase, and gives a replaced box no files to open with it.
  const all = [...view.backups.schedules.values()].filter(({ target }) => !isOfficeTarget(target));
  // The policy borrows the secrets of a user's schedule, and follows when that gets new ones.
  const own = all.filter(
    ({ isInherited, passphrase }) =>
      isInherited !== true ||
      passphrase === null ||
      !all.some((each) => each.isInherited !== true && isSameSealed(passphrase, each.passphrase)),
  );
  const active = activeBackupSchedules(view).filter((each) => own.includes(each));
  for (const { id, target, passphrase } of own) {
    if (active.some((each) => each.id === id)) continue;
    yield [
      passphrase,
      `the passphrase of the ended backup schedule ${id}`,
      'Use another one from now on, and dismiss this',
    ];
    if (target.type === 's3')
      yield [
        target.secret,
        `the S3 key of the ended backup schedule ${id}`,
        'Delete the key at its provider, and dismiss this',
      ];
  }
  for (const { id, subject, target, passphrase } of active) {
    const which = `the backups of ${backupSubjectText(view, subject)} (schedule ${id})`;
    if (target.type === 's3')
      yield [
        target.secret,
        `the S3 key for ${which}`,
        'Delete the key at its provider, and repeat `backups:schedule` with a new one',
      ];
    const paused =
      subject.type === 'cluster' && target.type !== 'peer'
        ? '. Until then these backups fail, because they would hold the new keys'
        : '';
    yield [
      passphrase,
      `the passphrase for ${which}`,
      `Repeat \`backups:schedule\` with a new passphrase${paused}`,
    ];
  }
}

function* ofCluster({ credentials, registries, channels, heartbeats, pipelines }: View): Generator<Setting> {
  for (const each of credentials) {
    if (each.type === 'password')
      yield [
        each.hash,
        `the password of ${each.user}`,
        'The thief can test guesses against its hash. Its user can change it under Account in the dashboard',
      ];
  }
  for (const { host, login } of registries)
    yield [
      login?.password,
      `a login at the registry ${host}`,
      'Change it at the registry, and repeat `kith registries:add REGISTRY`',
    ];
  for (const [id, { url }] of [...channels, ...(heartbeats ?? [])])
    yield [
      url,
      `the URL of the notification channel ${id}`,
      'Add a new URL with `kith notify:add URL`, and remove this one with `kith notify:remove ID`',
    ];
  for (const { name, config } of pipelines.values()) {
    for (const [key, value] of config)
      yield [
        value,
        `the config var ${key} of the pipeline "${name}"`,
        `Set a new value with PATCH /pipelines/${name}/stage/review/config-vars`,
      ];
  }
}

/** `exposedDatabases` lists what belongs to add-ons and their servers. */
function* ofApp(view: View, app: App): Generator<Setting> {
  const { name, repository } = app;
  const attached = attachmentVars(view, app);
  for (const [key, { value }] of isKithServer(app) ? [] : app.config) {
    if (!attached.has(key)) yield [value, `the config var ${key} of "${name}"`, configHint(name, key)];
  }
  const serving = isKithServer(app) ? undefined : keptRelease(app);
  for (const [key, { value }] of serving === undefined ? [] : runningConfig(app, serving)) {
    if (attached.has(key) || isSameSealed(value, app.config.get(key)?.value ?? null)) continue;
    yield [
      value,
      `the former config var ${key} of "${name}"`,
      `Your change is not in use yet, because ${serving?.label} still serves. See \`kith releases -a ${name}\``,
    ];
  }
  for (const { site, key, value } of siteVarsOf(view, app))
    yield [
      value,
      `the config var ${key} of "${name}" at the site "${site}"`,
      configHint(`${name} --site ${site}`, key),
    ];
  for (const [type, { files }] of app.containers) {
    for (const [path, { content }] of files)
      yield [
        content,
        `the file ${path} in ${type} of "${name}"`,
        'Change the secrets in it, and repeat `kith compose:up` or `kith ps:file TYPE FILE PATH -a APP`',
      ];
  }
  for (const { url, token, addon } of app.drains.values()) {
    if (addon === null)
      yield [
        url,
        `the URL of the log drain ${token} of "${name}"`,
        `Add a new URL with \`kith drains:add URL -a ${name}\`, and remove this one`,
      ];
  }
  for (const url of app.buildpacks)
    yield [
      sealedIn(url),
      `the secret in the buildpack ${shownUrl(url)} of "${name}"`,
      `Remove the buildpack, and run \`kith buildpacks:add URL -a ${name}\` with a new secret`,
    ];
  const connect = `Delete it at the git host. Repeat \`kith repo:connect URL -a ${name}\`, which makes a new deploy key and webhook secret`;
  yield [repository?.token, `the repository token of "${name}"`, connect];
  yield [repository && sealedIn(repository.url), `the login in the repository URL of "${name}"`, connect];
  yield [repository?.deployKey?.private, `the deploy key of "${name}"`, connect];
  yield [repository?.hookSecret, `the webhook secret of "${name}"`, connect];
}

function configHint(app: string, key: string): string {
  const command = `\`kith config:set KEY=VALUE -a ${app}\``;
  return FIRST_PASSWORD.test(key)
    ? `Change it in the database first, as with ALTER USER, because a new value here does not do that. Then run ${command}, and the same for its clients`
    : `Replace it in the system that checks it, then run ${command}. If it encrypts data, follow the program's manual`;
}

/** The release that serves because a newer one has failed. */
function keptRelease(app: App): Release | undefined {
  const hasFailed = app.heldBack !== undefined || newestOutcome(app)?.outcome.state === 'failed';
  return hasFailed ? (readyFallback(app) ?? currentRelease(app)) : undefined;
}
