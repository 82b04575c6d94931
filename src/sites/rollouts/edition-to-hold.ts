import { blobsInReach } from '../../hosts/blobs/reach.ts';
import { PlatformError } from '../../errors.ts';
import type { Edition, Rollout } from '../../ledger/rollouts/rollout-types.ts';
import { deployCommand, editionFor, editionsInUse, filesOf } from '../../ledger/rollouts/rollouts.ts';
import type { SiteLink } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { reportAbout, type Reports } from './sights.ts';

/** @param release the label of an approved release, or `current` for the one that the site last reported */
export function editionToHold(
  view: View,
  links: Reports,
  rollout: Rollout,
  { id, name }: SiteLink,
  release: string,
): Edition {
  const report = reportAbout(links, rollout.subject, id);
  const reach = blobsInReach(view);
  const hasFiles = (edition: Edition): boolean => filesOf(edition).every(({ blob }) => reach.has(blob));
  const approved = rollout.passed.filter(hasFiles);
  const known = [...editionsInUse(rollout), ...approved].sort((a, b) => b.number - a.number);
  const reported = known.find((edition) => edition.id === report?.edition);
  // Editions share a label if only settings differ, so the label alone does not tell which one runs.
  const alike = known.filter(
    ({ label, number }) => label === report?.running && number <= (reported?.number ?? Infinity),
  );
  const hasSwitched = report !== null && ['live', 'crashing', 'changed'].includes(report.state);
  const running = hasSwitched ? reported : (alike.find((edition) => edition.id !== reported?.id) ?? alike[0]);
  // A new site has only its order to go by.
  const ordered = editionFor(view, rollout, id);
  const isNew = report?.running == null && report?.state !== 'waiting';
  const found =
    release === 'current'
      ? (rollout.pinned.get(id) ?? running ?? (isNew ? ordered : null))
      : [running, ...approved].find((edition) => edition?.label === release);
  if (found != null) return found;
  const labels = [...new Set(approved.map(({ label }) => label))];
  const why =
    release !== 'current'
      ? `${release} is not an approved release that this cluster still has`
      : ordered === null
        ? 'it does not run the app'
        : 'it has reported no release that this cluster still has';
  throw new PlatformError('invalid_params', `Cannot hold "${name}": ${why}`, {
    hint:
      labels.length === 0
        ? 'No release is approved yet. See `kith sites`'
        : `Choose from ${labels.join(', ')}, as in \`${deployCommand(view, rollout.subject)} --hold ${name}=${labels[0]}\``,
  });
}
