import type { ServiceNamesResource } from '../../../src/api/routing/service-names.ts';
import type { Context } from '../line/context.ts';

/** Tells a user who may have meant another user's network that the app is not in it. */
export async function warnOfNamesakes(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  { app, group, networks = [] }: ServiceNamesResource,
): Promise<void> {
  const all = await api.get('/kith/service-names');
  const others = all.filter((each) => each.group !== group).flatMap((each) => each.networks ?? []);
  for (const { name, user } of networks) {
    const other = others.find((each) => each.name === name && each.user !== user);
    if (other === undefined) continue;
    screen.warn(
      `${app.name} is in the network "${name}" of ${user ?? 'the admins'}. It cannot reach the network "${name}" of ${other.user ?? 'the admins'}`,
    );
  }
}
