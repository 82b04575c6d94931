import { shareId } from '../../../api/data/volume-share.ts';
import { couplingUuid } from '../../../api/pipelines/pipeline.ts';
import { unbackedLinks, type Link } from '../../../ledger/access/links.ts';
import type { View } from '../../../ledger/view.ts';
import { shareKey } from '../../../ledger/volumes/shares.ts';
import type { Given, Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import type { Remedy } from '../remedy.ts';
import { sameUser } from '../../../rights.ts';
import { assertNever } from '../../../step.ts';

/** Apps that use another app, although their owner has no right to it. An admin may have intended that. */
export function linkProblems(view: View): readonly Problem[] {
  const byCommand = new Map<string, Problem>();
  for (const link of unbackedLinks(view)) {
    const { guest, host, needs } = link;
    if (link.tag === 'group' && sameUser(guest.owner, link.group.first.owner)) continue;
    const found = { ...describe(link), app: guest.name, owner: guest.owner, needs, other: host.name };
    byCommand.set(found.command, problem('link_without_right', found));
  }
  return [...byCommand.values()];
}

function describe(link: Link): Given<'use' | 'command', { remedy: Remedy }> {
  const app = link.guest.name;
  switch (link.tag) {
    case 'group':
      return {
        use: `is in the group "${link.group.name}"`,
        command: `kith names:leave -a ${app}`,
        remedy: { type: 'leave_group', app },
      };
    case 'share':
      return {
        use: `mounts a volume of "${link.host.name}"`,
        command: `kith volumes:unshare ${shareKey(link.share)} --with ${link.guest.name} -a ${link.host.name}`,
        remedy: { type: 'end_share', app: link.host.name, id: shareId({ ...link.share, app: link.guest }) },
      };
    case 'attachment':
      return {
        use: `uses an add-on of "${link.host.name}"`,
        command: `kith addons:detach ${link.attachment.name} -a ${app}`,
        remedy: { type: 'detach_addon', app, id: link.attachment.id },
      };
    case 'routing':
      return {
        use: `sends requests to "${link.host.name}"`,
        command: `kith routing:unset from:${link.guest.name} -a ${link.host.name}`,
        remedy: { type: 'remove_rule', app: link.host.name, key: `from:${app}` },
      };
    case 'pipeline':
      return {
        use: `is in the pipeline "${link.pipeline.name}"`,
        command: `kith pipelines:remove -a ${app}`,
        remedy: { type: 'leave_pipeline', app, id: couplingUuid(link.guest) },
      };
    default:
      return assertNever(link);
  }
}
