import type { Safeguard } from '../ledger/safeguards/safeguard-types.ts';
import type { UpgradeStep } from './step-types.ts';

type Texts = Omit<UpgradeStep, 'find'>;

const TEXTS: Readonly<Record<Safeguard, Texts>> = {
  'keep-reserve': {
    gain: 'Live copies, followers and backups cannot fill a disk that apps need',
    cost: 'They stop while their disk is down to its reserve',
    forScripts: 'A backup to a nearly full host fails sooner',
    docs: 'storage.md#the-disks-reserve',
  },
  'restic-backups': {
    gain: 'New backup schedules of volumes and the cluster use restic, which stores only what has changed',
    cost: 'None. Existing schedules keep their engine',
    forScripts: 'A new schedule writes a restic repository instead of archives, unless it names an engine',
    docs: 'restic.md#choose-the-engine',
  },
  'end-links': {
    gain: "A user's links to your app, such as an attached database, end when they lose their permission",
    cost: 'Their app then loses that database, volume or group',
    forScripts: '`access:remove`, `access:update` and `members:remove` also end links',
    docs: 'access.md#links-between-apps',
  },
  'reserve-names': {
    gain: "Members cannot take names that belong to the cluster or to other people's apps",
    cost: 'An admin must add such a name for them, or delegate it',
    forScripts: "A member's request for a reserved name is refused",
    docs: 'routing.md#reserved-names',
  },
  'private-names': {
    gain: "Apps' default names answer only to the home network",
    cost: 'Visitors from the internet need a custom domain',
    forScripts: 'A request for a default name from outside the home network is refused',
    docs: 'rules.md#private-names',
  },
  'local-names': {
    gain: 'Apps answer at `APP.local`, without a DNS server',
    cost: "Every device on the home network can look up the apps' names",
    forScripts: "Commands may print `APP.local` as an app's address",
    docs: 'local-names.md',
  },
  'hide-server-logs': {
    gain: "A database server's output, which can quote data, needs the permission `deploy` or `operate`",
    cost: 'Users with only `view` no longer see it',
    forScripts: "Their `kith logs` leaves out the server's own lines",
    docs: 'access.md#permissions',
  },
  'strict-root': {
    gain: 'Only admins can change an app that equals root through a device or shared files',
    cost: 'Other users can no longer deploy or configure such an app',
    forScripts: "A member's changes to such an app are refused",
    docs: 'privileges.md#apps-that-equal-root',
  },
  'strict-joins': {
    gain: 'The cluster refuses a new host whose agent may ignore a feature in use',
    cost: 'A host with Kith 0.1.0 needs a newer version before it joins',
    forScripts: 'Such a join fails, unless its invite was made with `--allow-older`',
    docs: 'upgrades.md#add-a-host-with-an-older-version',
  },
  'wait-for-tunnels': {
    gain: "A VPN's sidecars wait for its tunnel, so they send nothing around it",
    cost: 'They do not start while the tunnel is down',
    forScripts: 'Sidecars come up later',
    docs: 'network-modes.md#sidecars-of-a-vpn',
  },
  'merge-events': {
    gain: 'Webhooks get one message for a silent host and its effects',
    cost: 'None',
    forScripts: 'A webhook no longer gets a separate message for each effect',
    docs: 'monitoring.md#one-message-for-one-event',
  },
  'newest-stack': {
    gain: 'New apps and database servers prefer `debian-13`, which has newer languages',
    cost: 'That stack needs disk space on each host that uses it. Existing apps keep their stack',
    forScripts: 'A new app may get newer versions of its language and database',
    docs: 'builds.md#newer-languages',
  },
  'heroku-push': {
    gain: 'An app from Heroku builds as it did there: with a Procfile, it uses buildpacks even if it has a Dockerfile',
    cost: "A push no longer applies Heroku's fields of app.json",
    forScripts: "A new app's first push may use another builder, and creates no add-ons from app.json",
    docs: 'builds.md#dockerfile-or-buildpacks',
  },
  'heroku-redis': {
    gain: 'A new Redis add-on gets database 0, which many clients expect',
    cost: 'Each new add-on needs its own server. Existing add-ons stay as they are',
    forScripts: 'A new `REDIS_URL` names database 0',
    docs: 'storage.md#database-numbers',
  },
  'check-releases': {
    gain: 'Kith notices a new release that answers with errors',
    cost: 'Each new release gets `GET /` from Kith',
    forScripts: 'A deploy can fail that used to succeed, if its release answers with errors',
    docs: 'deploying.md#a-release-that-answers-with-errors',
  },
  'save-before-updates': {
    gain: 'Automatic updates that you turn on from now on save a restore point first',
    cost: 'The restore points take time and disk space',
    forScripts: 'Such an update takes longer',
    docs: 'images.md#updates',
  },
};

export const SAFEGUARD_STEPS = Object.fromEntries(
  Object.entries(TEXTS).map(([name, texts]) => [name, stepFor(name as Safeguard, texts)]),
) as Readonly<Record<Safeguard, UpgradeStep>>;

function stepFor(name: Safeguard, texts: Texts): UpgradeStep {
  return {
    ...texts,
    find: ({ view }) => (view.safeguards.has(name) ? [] : [{ state: 'pending', note: null }]),
  };
}
