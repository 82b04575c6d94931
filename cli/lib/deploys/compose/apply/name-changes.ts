import { isDeepStrictEqual } from 'node:util';
import { warnOfNamesakes } from '../../../network/shared-networks.ts';
import { changeIf, readLive, type Change, type Comparison } from './change.ts';

export async function nameChanges(comparison: Comparison): Promise<readonly Change[]> {
  const { context, path, marker, service } = comparison;
  const { type, names, ports } = service;
  const live = await readLive(comparison, `/kith${comparison.path}/service-names`);
  const services = names.length === 0 ? [] : [{ type, names, ports }];
  const before = live?.services.map((each) => ({ type: each.type, names: each.names, ports: each.ports }));
  const joined = (live?.networks ?? []).map(({ name }) => name);
  const byHand = joined.filter((name) => marker.networks?.includes(name) !== true);
  const networks = [...new Set([...service.networks, ...byHand])].sort();
  const isNew = live?.group !== marker.project;
  // The API shows no networks for an isolated copy.
  const shown = comparison.plan.copy?.isolated === true ? [] : networks;
  const isSame = isDeepStrictEqual([before, joined], [services, shown]);
  const shared = networks.filter((name) => !name.startsWith(`${marker.project}_`));
  const who = ['the project', ...shared.map((name) => `the network ${name}`)].join(' and ');
  // A later `names:set --closed` stays in effect.
  const open = isNew ? true : undefined;
  return changeIf(isNew || !isSame, `let ${who} reach it as ${names.join(', ')}`, async () => {
    const body = { group: marker.project, services, open, networks };
    const after = await context.api.put(`/kith${path}/service-names`, body);
    if (shared.length > 0) await warnOfNamesakes(context, after);
  });
}
