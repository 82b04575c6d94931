/* The three questions about any data. Each judges every copy, and answers with the best one. */
import { ENGINES } from '../../lib/databases/engines.ts';
import type { BackupTarget, Medium } from '../../ledger/backups/backup-types.ts';
import { isSaved } from '../../ledger/backups/copies.ts';
import { backupTargetText } from '../../ledger/backups/describe-backup.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { areNear, placesOf } from '../../hosts/nearness/places.ts';
import { formatDuration } from '../../lib/text/duration.ts';
import { folderResource } from '../data/folder.ts';
import { peerRef } from '../peer-names.ts';
import { wouldFailOver, type Scene } from '../survival/app-losses.ts';
import { COPY_NOUNS } from '../survival/describe-loss.ts';
import { failoverWaitMs } from '../survival/live-copy.ts';
import { flawOf, FLAWS, isBroken } from './copy-flaws.ts';
import { rankOf } from './describe-data.ts';
import type { Held, HeldCopy } from './holdings.ts';
import type { SurvivalAnswer } from './inventory-types.ts';
import { hostnamesOf, type Networks } from './target-networks.ts';
import { isApartFromHost, mediumOfCopy } from '../../ledger/backups/media.ts';
import { hasClusterBackup } from '../../ledger/backups/partial-targets.ts';
import { whyVanished } from '../data/why-vanished.ts';

export type Survey = Scene & {
  readonly networks: Networks;
  /** The paths and URLs of targets are only for users who see the whole cluster. */
  readonly showsTargets: boolean;
};

/** Null if the copy does not help at all. With `isEnough`, a single host needs no better copy. */
type Judgement = readonly [verdict: SurvivalAnswer['verdict'], remark?: string, isEnough?: boolean] | null;

const FOREIGN: SurvivalAnswer = { verdict: 'unknown', text: 'Kith does not run its server' };

/** The apps and keys die with the only host. */
const ONLY_DATA: Judgement = [
  'partly',
  'but without a backup of the cluster there, you would have to set the app up again',
];

/** For a directory on the data's own host. */
const BY_MEDIUM: Readonly<Record<Medium, Judgement>> = {
  share: ['partly', 'which you would restore from that network share', true],
  disk: ['partly', 'which you would restore from that disk, unless it is lost with the host', true],
  mount: ['unknown', 'which helps only if that mount is on another disk', true],
  'same-disk': ['no', 'but that is the same disk'],
  memory: ['no', 'but that folder is only in memory'],
};

export function afterDeadHost(survey: Survey, holding: Held): SurvivalAnswer {
  const { store } = holding;
  if (store === null) return FOREIGN;
  const writer = writerOf(store.volume);
  const host = peerRef(survey.view, writer).name;
  return best(survey, holding, `no complete copy outside ${host}`, (copy) => {
    const { kind, peer, location } = copy;
    const medium = mediumOfCopy(copy);
    if (
      survey.hosts === 1 &&
      (peer === null || isApartFromHost(medium)) &&
      !hasClusterBackup(survey.view, location)
    )
      return ONLY_DATA;
    if (peer === writer && medium !== undefined) return BY_MEDIUM[medium];
    if (peer === writer)
      return location.type === 'directory' ? ['unknown', 'which helps only if that is another disk'] : null;
    if (!survey.running.some((each) => each.peer === writer)) return ['partly', `and ${host} is down now`];
    if (kind !== 'live' && kind !== 'follower')
      return ['partly', 'which you would have to restore', kind !== 'history'];
    const wait = kind === 'live' ? ` after ${formatDuration(failoverWaitMs(survey.view, store))}` : '';
    const how = wouldFailOver(survey, store) ? `by itself${wait}` : 'at your command';
    const loss =
      holding.type !== 'volume' && ENGINES[holding.type].losesNoWrites ? '' : ', may lack the last writes';
    return ['yes', `takes over ${how}${loss}`];
  });
}

/** Kith does not compare the files on a folder's hosts, but an admin has vouched for them. */
export function folderAfterDeadHost(survey: Survey, holding: Held): SurvivalAnswer {
  const { hosts } = folderResource(survey.view, survey.peers, holding.name);
  const ready = hosts.filter(({ state }) => state === 'ready').map(({ peer }) => peer.name);
  if (ready.length > 1) return { verdict: 'yes', text: `you have added it on ${ready.join(' and ')}` };
  return best(survey, holding, 'no backup outside its host', (copy) => {
    const medium = mediumOfCopy(copy);
    if (medium !== undefined) return BY_MEDIUM[medium];
    return hosts.some(({ peer }) => peer.id === copy.peer)
      ? ['unknown', 'which helps only if that is another disk']
      : ['partly', 'which you would have to restore', true];
  });
}

export function afterDeletion(survey: Survey, holding: Held): SurvivalAnswer {
  return best(survey, holding, 'no backup', ({ kind, subject }) => {
    if (kind === 'live' || kind === 'follower') return null;
    const isOfServer = holding.sharesStore && kind !== 'history' && subject.type !== 'database';
    return isOfServer ? ['partly', 'which restores only the whole server'] : ['yes'];
  });
}

/**
 * Kith cannot see where a machine stands, so this goes by the target's kind and address. It is wrong about a public name
 * that leads back to the house, an S3 server behind a VPN, and a mounted cloud drive. A slow link can be inside one house.
 */
export function afterFire(survey: Survey, holding: Held): SurvivalAnswer {
  const { view, peers, networks } = survey;
  const writer = holding.store && writerOf(holding.store.volume);
  const places = placesOf(peers);
  return best(survey, holding, 'no copy outside the house', (copy) => {
    const { kind, peer, location } = copy;
    // A history's key is in the ledger, which burns with the hosts.
    if (kind === 'history') return null;
    if (peer !== null) {
      if (writer !== null && !areNear(places, writer, peer))
        return ['unknown', 'and that host seems to be far away'];
      return location.type === 'directory'
        ? ['no', 'but a disk or NAS counts as inside the house', isApartFromHost(mediumOfCopy(copy))]
        : null;
    }
    const found = hostnamesOf(view, location).map((name) => networks.get(name));
    if (location.type === 'site')
      return found.length > 0 && !found.includes('public')
        ? ['unknown', 'but its link has no public address', true]
        : ['yes', 'provided that the box is in another home'];
    if (found.includes('private')) return ['no', 'but that server is in your private network', true];
    return found.includes('public') ? ['yes'] : ['unknown', 'but its name does not resolve'];
  });
}

export function targetText({ view, showsTargets }: Survey, target: BackupTarget): string {
  if (showsTargets) return backupTargetText(view, target);
  if ('peer' in target) return peerRef(view, target.peer).name;
  return target.type === 's3' ? 'an S3 server' : 'a backup site';
}

function best(
  survey: Survey,
  holding: Held,
  lack: string,
  judge: (copy: HeldCopy) => Judgement,
): SurvivalAnswer {
  const answers = newestOfEachSource(holding.copies).flatMap((copy): readonly SurvivalAnswer[] => {
    const [verdict, remark, isEnough = false] = judge(copy) ?? [];
    if (verdict === undefined) return [];
    const text = describeCopy(survey, copy);
    const flaw = flawOf(survey, holding, copy);
    if (flaw !== null && (verdict === 'yes' || verdict === 'partly' || isBroken(flaw)))
      return [{ verdict: isBroken(flaw) ? 'no' : 'partly', text: `${text}, but ${FLAWS[flaw]}` }];
    const isExpected = isEnough && flaw === null && survey.hosts === 1;
    return [
      {
        verdict,
        text: remark === undefined ? text : `${text}, ${remark}`,
        ...(isExpected && { expected: true }),
      },
    ];
  });
  const lost = holding.vanished
    .filter((copy) => judge(copy) !== null)
    .slice(0, 1)
    .map((copy): SurvivalAnswer => ({
      verdict: 'no',
      text: `${describeCopy(survey, copy)}, but ${whyVanished(survey.view, survey.peers, copy)}`,
    }));
  const [found] = [...lost, ...answers].sort((a, b) => rankOf(a) - rankOf(b));
  return (
    found ??
    (holding.store === null && holding.hostFolder === undefined ? FOREIGN : { verdict: 'no', text: lack })
  );
}

/** An archive that missed its target stays on a host, so one schedule can have two sources. */
function newestOfEachSource(copies: readonly HeldCopy[]): readonly HeldCopy[] {
  const sources = Map.groupBy(copies, (copy) =>
    copy.kind === 'scheduled' ? `${copy.stored.schedule.id} ${copy.location.type} ${copy.peer}` : copy.id,
  );
  return [...sources.values()].flatMap((all) => all.slice(0, 1));
}

function describeCopy(survey: Survey, copy: HeldCopy): string {
  const where = targetText(survey, copy.location);
  if (!isSaved(copy)) return `${COPY_NOUNS[copy.kind]} on ${where}`;
  return `backup on ${where}, ${formatDuration(Math.max(1_000, survey.now - copy.at))} old`;
}
