import type { Revision } from '../../ledger/projects/project-types.ts';
import { revisionsOf } from '../../ledger/projects/revisions-of.ts';
import type { View } from '../../ledger/view.ts';
import type { Permission } from '../../rights.ts';
import { isAllowed, mayView, type Caller } from '../access.ts';
import { allowedActions, CLUSTER_ACTIONS } from '../people/allowed-actions.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { FoundProject } from './find-projects.ts';
import type { ProjectResource, ProjectRevisionResource } from './project.ts';

export function presentProject(
  view: View,
  caller: Caller,
  { id, name, entry, services }: FoundProject,
): ProjectResource {
  const may = (permission: Permission): boolean =>
    services.every(({ app }) => isAllowed(view, caller, permission, app));
  const edit = allowedActions(CLUSTER_ACTIONS, caller).install && may('deploy') && may('operate');
  const visible = services.filter(({ app }) => mayView(caller, app));
  return {
    id,
    name,
    entry,
    services: visible.map(({ service, app }) => ({
      service,
      app: { id: app.id, name: app.name },
      quantity: app.formation.values().reduce((sum, { quantity }) => sum + quantity, 0),
    })),
    revisions: may('view') ? revisionsOf(view, id).map(presentRevision) : [],
    may: { edit, destroy: edit && may('manage') },
  };
}

export function presentRevision({
  id,
  number,
  hlc,
  user,
  via,
  runs,
  source,
}: Revision): ProjectRevisionResource {
  const status = runs[0]?.value.status ?? 'unfinished';
  return { id, number, created_at: isoTime(hlc.ms), user, via, status, has_source: source !== null };
}
