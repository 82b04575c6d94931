import type { CollaboratorResource } from '../../../src/api/people/collaborator.ts';
import type { Client } from '../api/client.ts';
import { CliError } from '../line/cli-error.ts';
import type { FlagSpec } from '../line/specs.ts';

export const PERMISSIONS_FLAG = {
  short: 'p',
  value: 'LIST',
  summary: 'comma-separated list of view, deploy, operate, manage',
} as const satisfies FlagSpec;

/** Splits a list such as `deploy,operate`. The API validates the items. */
export function parseList(text: string): readonly string[] {
  return text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
}

/** Formats permissions for display: `deploy, operate`. */
export function namesOf({ permissions }: Pick<CollaboratorResource, 'permissions'>): string {
  return permissions.map(({ name }) => name).join(', ');
}

/** The API path of the only team, which represents the cluster, followed by `rest`. */
export async function teamPath<Rest extends string>(
  api: Client,
  rest: Rest,
): Promise<`/teams/${string}${Rest}`> {
  const [team] = await api.get('/teams');
  if (team === undefined) throw new CliError('The peer returned no team');
  return `/teams/${encodeURIComponent(team.name)}${rest}`;
}
