import { liveApps } from '../../api/app.ts';
import { allVolumes } from '../../data/backups/obstacles.ts';
import type { PeerFacts } from '../../facts.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { activeBackupSchedules } from '../../ledger/backups/backup-duties.ts';
import { privateSuffixes, publicDomain } from '../../ledger/https/private-names.ts';
import { appSites } from '../../ledger/rollouts/rollouts.ts';
import { formatForSafeguard } from '../../ledger/settings/safeguard-formats.ts';
import { SAFEGUARDS, type Safeguard } from '../../ledger/settings/setting-types.ts';
import { isGuarded } from '../../ledger/traffic/routing-rules.ts';
import type { View } from '../../ledger/view.ts';
import { holdersOf, writerOf } from '../../ledger/volumes/holders.ts';
import { lockOf, rootApps } from '../../ledger/ways/root-apps.ts';
import { ReservedNames } from '../../ledger/zones/reserved-names.ts';
import { backupRoomMiB, keepsReserve } from '../../lib/limits/disk-reserve.ts';
import { wantsWeb } from '../../monitoring/metrics/serving.ts';
import { linkProblems } from '../../monitoring/problems/checks/access.ts';
import type { Problem } from '../../monitoring/problems/problem-types.ts';
import { problem } from '../../monitoring/problems/problem.ts';
import { naming, pendingUnless, whyTooOld } from './step-notes.ts';
import type { StepSight, UpgradeStep } from './step-types.ts';

type Texts = Omit<UpgradeStep, 'find' | 'write'> & {
  readonly note?: (sight: StepSight) => string | null;
  /** Why the safeguard would do harm now. */
  readonly obstacle?: (sight: StepSight) => string | null;
  /** What `kith doctor` reports while the safeguard is advised, if its lack matters in this cluster. */
  readonly risk?: (view: View, hostDomain: string | null) => Problem | null;
};

const TEXTS: Readonly<Record<Safeguard, Texts>> = {
  'keep-reserve': {
    gain: 'Live copies, followers and backups cannot fill a disk that apps need',
    cost: 'They stop while their disk is down to its reserve',
    forScripts: 'A scheduled backup to a nearly full host fails sooner',
    docs: 'data/disks.md#the-disks-reserve',
    obstacle: (sight) =>
      naming('It would stop copies or backups now. First free some space on', hostsInReserve(sight)),
  },
  'restic-backups': {
    gain: 'New backup schedules of volumes and the cluster use restic, which stores only what has changed',
    cost: 'Hosts need restic. Existing schedules keep their engine',
    forScripts: '`backups:schedule` without `--engine` writes a restic repository instead of archives',
    docs: 'data/backups.md#choose-the-engine',
  },
  'end-links': {
    gain: "A user's links to your app, such as an attached database, end when they lose their permission",
    cost: 'Their app then loses that database, volume or group',
    forScripts: '`access:remove`, `access:update` and `members:remove` also end links',
    docs: 'hosts/people.md#links-between-apps',
    note: nonAdminsNote,
    risk: (view) => (linkProblems(view).length > 0 ? problem('links_not_ended', {}) : null),
  },
  'reserve-names': {
    gain: "Members cannot take the dashboard's name, or names in the DNS hook's zones",
    cost: 'An admin must add such a name for them, or delegate it',
    forScripts: "A member's request for a reserved name is refused",
    docs: 'network/names.md#reserved-names',
    note: nonAdminsNote,
    risk: (view, hostDomain) =>
      nonAdminsNote({ view }) !== null && new ReservedNames(view, hostDomain).zones().length > 0
        ? problem('names_not_reserved', {})
        : null,
  },
  'private-names': {
    gain: "Apps' default names answer only to the home network, except under a public domain",
    cost: 'Visitors from the internet need a custom domain',
    forScripts: 'A request for a default name from outside the home network gets status 403',
    docs: 'network/who-may-visit.md#private-names',
    note: ({ view }) => {
      const domain = publicDomain(view);
      const open = domain === null ? 'Custom domains' : `Custom domains and APP.${domain}`;
      return naming(`${open} stay public. Applies to`, liveApps(view).filter(wantsWeb));
    },
    risk: exposedNames,
  },
  'local-names': {
    gain: 'Apps answer at `APP.local`, without a DNS server',
    cost: "Every device on the home network can look up the apps' names",
    forScripts: "Commands may print `APP.local` as an app's address",
    docs: 'network/names.md#local-names-and-ports-80-and-443',
  },
  'hide-server-logs': {
    gain: "A database server's output, which can quote data, needs the permission `deploy` or `operate`",
    cost: 'Users with only `view` no longer see it',
    forScripts: "For them, `logs` shows a notice in place of each of the server's lines",
    docs: 'hosts/people.md#permissions',
    note: nonAdminsNote,
  },
  'strict-root': {
    gain: 'Only admins can change an app that equals root through a device or shared files',
    cost: 'Other users can no longer deploy or configure such an app',
    forScripts: "A member's changes to such an app are refused",
    docs: 'dynos/privileges.md#apps-that-equal-root',
    note: ({ view }) =>
      naming(
        'Locks',
        liveApps(view).filter((app) => rootApps(view).has(app.id) && lockOf(view, app) === null),
      ),
  },
  'strict-joins': {
    gain: 'The cluster refuses a new host whose agent may ignore a feature in use',
    cost: 'A host with Kith 0.1.0 needs a newer version before it joins',
    forScripts: 'Such a join fails, unless its invite was made with `--allow-older`',
    docs: 'reference/upgrades.md#add-a-host-with-an-older-version',
  },
  'wait-for-tunnels': {
    gain: "A VPN's sidecars wait for its tunnel, so they send nothing around it",
    cost: 'They do not start while the tunnel is down',
    forScripts: 'Sidecars come up later',
    docs: 'dynos/privileges.md#sidecars-of-a-vpn',
    note: ({ view }) => naming('May apply to', liveApps(view).filter(hasSidecar)),
  },
  'merge-events': {
    gain: 'Webhooks get one message for a silent host and its effects',
    cost: 'None',
    forScripts: 'A webhook no longer gets a separate message for each effect, and finds them in `covers`',
    docs: 'monitoring/alerts.md#one-message-for-one-event',
  },
  'newest-stack': {
    gain: 'New apps and database servers prefer `debian-13`, which has newer languages',
    cost: 'That stack needs disk space on each host that uses it. Existing apps keep their stack',
    forScripts: 'A new app may get newer versions of its language and database',
    docs: 'deploys/stack.md#newer-languages',
  },
  'heroku-push': {
    gain: 'A new app builds as on Heroku: with a Procfile, it uses buildpacks even if it has a Dockerfile',
    cost: "Its pushes skip Heroku's fields of app.json. Apps that are already deployed build as before",
    forScripts:
      "A new app's first push may use another builder, and ignores `env`, `buildpacks`, `formation` and `postdeploy` in app.json",
    docs: 'deploys/dockerfiles.md#dockerfile-or-buildpacks',
  },
  'heroku-redis': {
    gain: 'A new Redis add-on gets database 0, which many clients expect',
    cost: 'Each new add-on needs its own server. Existing add-ons stay as they are',
    forScripts: 'A new `REDIS_URL` names database 0',
    docs: 'data/redis.md#database-numbers',
  },
  'check-releases': {
    gain: 'Kith notices a new release that answers with errors',
    cost: 'Each new release gets `GET /` from Kith',
    forScripts:
      'Such a release gets the outcome `failed`. `repo:deploy` and `pipelines:promote` wait for the answer',
    docs: 'deploys/failed-releases.md#a-release-that-answers-with-errors',
    note: ({ view }) => naming("Also covers the office's apps at", appSites(view)),
  },
  'save-before-updates': {
    gain: 'Automatic updates that you turn on from now on save a restore point first',
    cost: 'The restore points take time and disk space',
    forScripts: 'Such an update takes longer',
    docs: 'deploys/automatic-updates.md',
  },
  'strict-deploys': {
    gain: 'A deploy that did not happen fails, and a release that answers with errors is held back like one that crashes',
    cost: 'With `check-releases`, each new web dyno gets `GET /` before its first visitor. If new code fails on a volume at one of your sites, that site waits for you instead of going back',
    forScripts:
      '`git push` and the other deploys exit with 1 if Kith keeps the former release. A failed release is not promoted',
    docs: 'deploys/failed-releases.md#when-a-release-fails',
  },
  'strict-takeovers': {
    gain: 'A host that is cut off does not overrule the healthy majority by mistake',
    cost: 'If at least half of three or more hosts are really dead, a takeover needs `--force`',
    forScripts:
      'On a host that sees no majority, takeovers and removals of silent hosts fail without `--force`',
    docs: 'trouble/dead-host.md#if-most-hosts-are-silent',
  },
  'week-of-logs': {
    gain: "You can search a week of logs, and an app's log shows its database's lock waits and slow statements",
    cost: 'Logs take more disk space, and any personal data in them stays longer',
    forScripts:
      "Logs and log drains also get the database's lines. PostgreSQL's own log omits statements and the details of apps' errors",
    docs: 'monitoring/logs.md',
  },
  'strict-builds': {
    gain: "A new app builds as its tools expect: a Dockerfile's `ARG` gets the config var of its name, and Laravel uses an attached PostgreSQL",
    cost: 'Such a config var can end up in the image. Apps that are already deployed build as before',
    forScripts:
      "A new app's push fails if its Python lockfile is outdated, or if `web` cannot start. No Dockerfile may use another app's image. The API applies `internal_routing`",
    docs: 'deploys/builds.md',
  },
  'patch-stacks': {
    gain: "Debian's security fixes reach apps and databases each week, without a deploy",
    cost: "A host asks Debian's mirror each week. After a fix, dynos restart one at a time, and those with data at the hour of the backups",
    forScripts: 'Dynos can restart without a new release',
    docs: 'deploys/patches.md',
  },
};

export const SAFEGUARD_STEPS = Object.fromEntries(
  Object.entries(TEXTS).map(([name, texts]) => [name, stepFor(name as Safeguard, texts)]),
) as Readonly<Record<Safeguard, UpgradeStep>>;

/** Whether `kith doctor` advises the safeguard. It does so for one that an admin has turned off, which has no step. */
export function isAdvised({ safeguards, steps }: View, name: Safeguard): boolean {
  return !safeguards.has(name) && steps?.get(name)?.tag !== 'declined';
}

/** Scripts know some steps by the ids of these problems. */
export function safeguardProblems(view: View, hostDomain: string | null): readonly Problem[] {
  return SAFEGUARDS.filter((name) => isAdvised(view, name)).flatMap(
    (name) => TEXTS[name].risk?.(view, hostDomain) ?? [],
  );
}

/** A safeguard that an admin has turned off has no step. */
function stepFor(name: Safeguard, { note, obstacle, gain, cost, forScripts, docs }: Texts): UpgradeStep {
  const [format] = formatForSafeguard(name);
  return {
    gain,
    cost,
    forScripts,
    docs,
    find: (sight) =>
      sight.view.laterSafeguards?.get(name) === 'open'
        ? [pendingUnless(whyTooOld(sight, format) ?? obstacle?.(sight) ?? null, note?.(sight) ?? null)]
        : [],
    write: () => ({ type: 'safeguard.set', changes: { [name]: true }, isStep: true }),
  };
}

function exposedNames(view: View, hostDomain: string | null): Problem | null {
  const exposed = liveApps(view).filter((app) => wantsWeb(app) && !isGuarded(app.routing));
  if (exposed.length === 0) return null;
  const suffixes = privateSuffixes(view, hostDomain).filter((suffix) => suffix !== 'local');
  return problem('names_not_private', { apps: exposed.map(({ name }) => name).sort(), suffixes });
}

function hostsInReserve({ view, peers }: StepSight): readonly PeerFacts[] {
  const holders = allVolumes(view).flatMap(({ volume }) =>
    holdersOf(volume).flatMap(({ peer }) => (peer === writerOf(volume) ? [] : peer)),
  );
  const targets = activeBackupSchedules(view).flatMap(({ target }) =>
    target.type === 'peer' ? target.peer : [],
  );
  return peers
    .flatMap(({ facts }) => facts ?? [])
    .filter(
      ({ peer, disk }) =>
        disk !== undefined &&
        ((holders.includes(peer) && !keepsReserve(disk)) ||
          (targets.includes(peer) && backupRoomMiB(disk) < 0)),
    );
}

function nonAdminsNote({ view }: Pick<StepSight, 'view'>): string | null {
  return naming(
    'Applies to',
    view.users.entries().flatMap(([name, { role }]) => (role === 'admin' ? [] : [{ name }])),
  );
}

function hasSidecar({ containers }: App): boolean {
  return containers
    .values()
    .some(({ privileges = [] }) => privileges.some(({ kind }) => kind === 'network_of'));
}
