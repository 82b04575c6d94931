import type { ProjectResource, ProjectSource } from '../../../../src/api/projects/project.ts';
import { COMPLETED_VAR, fingerprint, MARKER_VAR } from '../../../../src/lib/settings/compose-marker.ts';
import type { Client } from '../../api/client.ts';
import { COPYING_VAR, markerOf, type Marker } from '../compose/apply/marker.ts';
import type { ConfigVars } from '../config-vars.ts';
import { repoint, repointVars, type Replacements } from './copied-vars.ts';
import type { Pair } from './read-original.ts';

/**
 * Makes a service's vars those of the project `project`, as if its own `compose:up` had set them.
 * @param vars the original's, pointed to the copy's add-ons
 */
export function asService(vars: ConfigVars, pair: Pair, project: string, withData: boolean): ConfigVars {
  const original = markerOf(pair.config);
  if (original === null) return vars;
  const { [COPYING_VAR]: _copying, [COMPLETED_VAR]: completed, ...rest } = vars;
  const { published: _published, portAllows: _allows, catalogue, ...kept } = original;
  const marks = Object.entries(original.config).map(([key, mark]) => [
    key,
    mark === fingerprint(pair.config[key]) ? fingerprint(vars[key]) : mark,
  ]);
  const marker: Marker = {
    ...kept,
    project,
    config: Object.fromEntries(marks),
    networks: [...(pair.copied.kith.names?.networks ?? [])],
    ...(catalogue && { catalogue: { ...catalogue, url: null } }),
  };
  return {
    ...rest,
    // A task such as a migration must run again for empty databases.
    ...(withData && completed !== undefined && { [COMPLETED_VAR]: completed }),
    [MARKER_VAR]: JSON.stringify(marker),
  };
}

/** Gives the copy the original's files and variables, so that it can be edited and updated. */
export async function copyKeptFiles(
  api: Client,
  { id, revisions }: ProjectResource,
  name: string,
  replacements: Replacements,
): Promise<void> {
  // A failed edit may name images and passwords that do not fit the data.
  const kept = revisions.filter(({ has_source }) => has_source);
  const revision = kept.find(({ status }) => status === 'succeeded') ?? kept[0];
  if (revision === undefined || (await api.get(`/kith/projects/${name}`)).revisions.length > 0) return;
  const { source } = await api.get(`/kith/projects/${id}/revisions/${revision.id}`);
  await api.post(`/kith/projects/${name}/revisions`, {
    source: source && copiedSource(source, name, replacements),
    via: revision.via,
    status: 'unfinished',
  });
}

function copiedSource(source: ProjectSource, project: string, replacements: Replacements): ProjectSource {
  const files = Object.entries(source.files).map(([path, file]) => [
    path,
    file.encoding === 'utf8' ? { ...file, content: repoint(file.content, replacements) } : file,
  ]);
  const variables = repointVars(source.variables, replacements);
  return {
    ...source,
    files: Object.fromEntries(files),
    variables: {
      ...variables,
      ...('COMPOSE_PROJECT_NAME' in variables && { COMPOSE_PROJECT_NAME: project }),
    },
  };
}
