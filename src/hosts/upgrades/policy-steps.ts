import { ENGINES } from '../../lib/databases/engines.ts';
import { allVolumes, volumesOfSchedule } from '../../data/backups/obstacles.ts';
import { failoverChoice } from '../../ledger/protection/opt-outs.ts';
import { POLICY_OFF, policyOf } from '../../ledger/protection/policy.ts';
import type { Policy } from '../../ledger/protection/protection-types.ts';
import { isSameSealed } from '../../ledger/same-sealed.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver, writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { tiedUsers } from '../../data/live-copies/mirror-hosts.ts';
import { changedPolicy } from '../../data/protection/changed-policy.ts';
import { planProtection } from '../../data/protection/plan-protection.ts';
import { type Finding, liveHost } from '../../data/protection/sight.ts';
import { naming } from './step-notes.ts';
import type { Difference, StepSight, UpgradeStep } from './step-types.ts';
import { formatSize } from '../../lib/text/format-size.ts';

export const POLICY_STEPS = {
  protection: {
    gain: 'All data gets nightly backups and test restores. Volumes get a live copy with two hosts, and failover with three',
    cost: 'Copies and backups take disk space, and are made in the background. Without restic, an app stops during its backup. With failover, a takeover loses the last seconds of writes, and an app stops if its host is cut off for four minutes',
    forScripts: 'Lists of backups and volumes show new schedules and copies. Your own stay as they are',
    docs: 'data/protection.md#the-protection-policy',
    find: findMissingPolicy,
    write: (view, zone) => ({ type: 'protection.set', policy: turnedOn(view, zone), isStep: true }),
  },
  'patient-failover': {
    gain: "A reboot or a short power cut no longer costs a volume's last writes",
    cost: 'When a host dies, its apps with volumes return after five minutes instead of 30 seconds',
    forScripts: 'A test of failover must wait longer, or run `kith peers:recover HOST`',
    docs: 'data/live-copies.md#which-setting',
    find: findMissingPace,
    write: (view) => ({
      type: 'protection.set',
      policy: changedPolicy(policyOf(view), { pace: 'patient' }),
      isStep: true,
    }),
  },
} satisfies Readonly<Record<string, UpgradeStep>>;

/** One write also sets the pace, so that no volume gets the short lease in between. */
function turnedOn({ protection }: View, zone: string): Policy {
  return changedPolicy(protection ?? { ...POLICY_OFF, zone }, { enabled: true, pace: 'patient' });
}

/** A cluster that could have had a policy from its start was founded with `--protection off`. */
function findMissingPolicy(sight: StepSight): readonly Difference[] {
  const { view } = sight;
  const { hasCopies, hasBackups, hasFailover, pace } = policyOf(view);
  if (view.policyAtFounding === undefined || hasCopies || hasBackups || hasFailover || pace !== undefined)
    return [];
  const choice = choiceAgainstPolicy(sight);
  const doubt =
    view.policyAtFounding === 'absent' ? null : 'If you chose `--protection off`, decline this step';
  const unseen = allVolumes(view).flatMap(({ app, volume }) =>
    liveHost(sight, writerOf(volume)) === null ? app : [],
  );
  const notes = [
    choice ?? doubt,
    naming('Also covers, once their hosts are back', unseen),
    lackingRoom(sight),
    ...effectsOf(sight),
  ];
  const note = notes.filter((each) => each !== null).join('. ') || null;
  const target = view.protection === undefined ? '' : 'instead of off';
  return [{ state: choice === null ? 'pending' : 'declined', note, target }];
}

function choiceAgainstPolicy({ view, foundsWithPolicy }: StepSight): string | null {
  if (view.protection !== undefined) return 'An admin has set the policy, and left it off';
  // Kith 0.4 and 0.5 did not record the flag, so their ledgers look like those of 0.3.
  return foundsWithPolicy === false && view.policyAtFounding === 'unrecorded'
    ? 'This host runs with `--protection off`'
    : null;
}

function findMissingPace(sight: StepSight): readonly Difference[] {
  const { hasFailover, pace } = policyOf(sight.view);
  if (!hasFailover || pace !== undefined) return [];
  const apps = allVolumes(sight.view).flatMap(({ app, volume }) =>
    failsOver(volume) && failoverChoice(volume) === 'policy' ? app : [],
  );
  return [{ state: 'pending', note: naming('Applies to', apps) }];
}

/** Data of unknown size is taken to fit, so that the note names all that the policy may touch. */
function preview(sight: StepSight, protection: Policy): readonly Finding[] {
  return planProtection({
    ...sight,
    view: { ...sight.view, protection },
    settleMs: null,
    bytesOf: ({ volume }) => sight.volumeBytes?.get(volume.id) ?? 0,
    isSamePassphrase: sight.isSamePassphrase ?? isSameSealed,
  });
}

function lackingRoom(sight: StepSight): string | null {
  const { view, servers } = sight;
  const apps = preview(sight, { ...turnedOn(view, 'UTC'), hasCopies: false, hasFailover: false })
    .filter(({ tag }) => tag === 'gap')
    .flatMap(({ subject }) =>
      subject.type === 'database'
        ? servers.flatMap(({ engine, app }) => (ENGINES[engine].hasDumpBackups ? app : []))
        : (view.apps.get(subject.app) ?? []),
    );
  return naming('Backs up only once a host has room', apps);
}

function effectsOf(sight: StepSight): readonly (string | null)[] {
  const { view } = sight;
  const commands = preview(sight, turnedOn(view, 'UTC')).flatMap((finding) =>
    finding.tag === 'write' ? finding.command : [],
  );
  if (commands.length === 0) return [];
  const schedules = commands.flatMap((each) => (each.type === 'backup.schedule' ? each.schedule : []));
  const wishes = new Map(
    commands.flatMap((each) => (each.type === 'volume.mirror' ? [[each.volume, each.wish]] : [])),
  );
  const copied = allVolumes(view).filter(({ volume }) => wishes.get(volume.id)?.isOn === true);
  const leased = copied.filter(({ volume }) => wishes.get(volume.id)?.failover === 'auto');
  const hasDatabases = schedules.some(({ subject }) => subject.type === 'database');
  const saved = [
    ...schedules.flatMap((schedule) => volumesOfSchedule(view, schedule)),
    ...sight.servers.filter(({ engine }) => hasDatabases && ENGINES[engine].hasDumpBackups),
  ];
  return [
    naming(
      `Backs up ${amount(sight, saved)} of these apps`,
      saved.map(({ app }) => app),
    ),
    naming(
      `Copies ${amount(sight, copied)} of these apps`,
      copied.map(({ app }) => app),
    ),
    naming(
      'Will stop if cut off from the other hosts',
      leased.flatMap((owned) => tiedUsers(view, owned).map(({ app }) => app)),
    ),
    'For details, run `kith protection:set on --dry-run`',
  ];
}

function amount({ volumeBytes }: StepSight, volumes: readonly OwnedVolume[]): string {
  const ids = [...new Set(volumes.map(({ volume }) => volume.id))];
  const sizes = ids.flatMap((id) => volumeBytes?.get(id) ?? []);
  if (sizes.length < ids.length) return 'the data';
  return formatSize(sizes.reduce((sum, bytes) => sum + bytes, 0));
}
