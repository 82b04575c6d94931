import type { ProjectResource, ProjectSourceResource } from '../../../../../src/api/projects/project.ts';
import type { Client } from '../../../api/client.ts';
import { unless } from '../../../../../src/deploys/setups/api-calls.ts';

export type Kept = { readonly project: ProjectResource; readonly latest: ProjectSourceResource | null };

/** Null for a new project. The comparison explains missing rights. */
export async function readKept(api: Client, name: string): Promise<Kept | null> {
  const project = await unless([403, 404], api.get(`/kith/projects/${name}`));
  if (project === null) return null;
  const id = project.revisions[0]?.id;
  const latest =
    id === undefined ? null : await unless([403, 404], api.get(`/kith/projects/${name}/revisions/${id}`));
  return { project, latest };
}

/** See `ProjectSource.is_adopted`. */
export function isAdopted(kept: Kept | null): boolean {
  return kept !== null && (kept.latest?.source?.is_adopted ?? true);
}
