import type { Privilege } from '../../../src/ledger/containers/privileges.ts';
import type { Client } from '../api/client.ts';
import { UsageError } from '../line/cli-error.ts';

/** Looks up the app, and its only process type, whose network a privilege names. */
export async function withAppId(api: Client, privilege: Privilege): Promise<Privilege> {
  if (privilege.kind !== 'network_of') return privilege;
  const { app: name, type: given } = privilege;
  const { id } = await api.get(`/apps/${name}`);
  const types = (await api.get(`/apps/${id}/formation`)).map(({ type }) => type);
  const type = given || (types.length === 1 ? types[0] : undefined);
  if (type !== undefined && (types.length === 0 || types.some((each) => each === type)))
    return { kind: 'network_of', app: id, type };
  throw new UsageError(
    `Expected a process type of "${name}", such as ${name}:${types[0] ?? 'worker'}, got "${name}${given && `:${given}`}"`,
  );
}
