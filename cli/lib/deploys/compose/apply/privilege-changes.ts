import {
  hasPrivilege,
  mergePrivileges,
  privilegeKey,
} from '../../../../../src/ledger/containers/privilege-rules.ts';
import { privilegesOf, type Privilege } from '../../../../../src/ledger/containers/privileges.ts';
import type { Client } from '../../../api/client.ts';
import { orAbsent } from '../../../api/or-absent.ts';
import { withAppNames } from '../../../../../src/deploys/setups/api-calls.ts';
import { showPrivilege } from '../../../../../src/api/dynos/privilege-settings.ts';
import { mustKeepFolders } from './folder-consent.ts';
import { fingerprint } from '../../../../../src/lib/settings/compose-marker.ts';
import type { Wish } from '../plan/plan-types.ts';
import { changeIf, readLive, type Change, type Comparison } from './change.ts';
import type { Marker } from './marker.ts';
import { printWarnings } from '../../../print/print-warnings.ts';

/** Privileges that the file never set are kept. */
export async function privilegeChanges(comparison: Comparison): Promise<readonly Change[]> {
  const { context, path, service, marker } = comparison;
  if (service.privileges.length === 0 && marker.privileges === undefined) return [];
  const rest = `/containers/${service.type}` as const;
  const live = (await readLive(comparison, `/kith${comparison.path}${rest}`))?.privileges ?? [];
  mustKeepFolders(comparison, live);
  const kept = live.filter((each) => marker.privileges?.includes(markOf(each)) !== true);
  const readWanted = async (): Promise<readonly Privilege[]> =>
    mergePrivileges(kept, await Promise.all(service.privileges.map((each) => withAppId(each, comparison))));
  const wanted = await readWanted();
  const text = [
    ...(await describe(context.api, 'grant', wanted, live)),
    ...(await describe(context.api, 'revoke', live, wanted)),
  ].join('; ');
  // By the time of this step, all apps of the project exist.
  return changeIf(text !== '', text, async () =>
    printWarnings(
      context.screen,
      await context.api.patch(`/kith${path}${rest}`, { privileges: await readWanted() }),
    ),
  );
}

/** Comes before the lender starts, which would otherwise wait for a port that only its sidecar opens. */
export async function sidecarChanges(comparison: Comparison): Promise<readonly Change[]> {
  const { service, marker } = comparison;
  const privileges = privilegesOf(service, 'network_of');
  if (privileges.length === 0) return [];
  const changes = await privilegeChanges({
    ...comparison,
    service: { ...service, privileges },
    marker: { ...marker, privileges: [] },
  });
  return changes.map((change) => ({ ...change, text: `make it a sidecar of ${privileges[0]?.app}` }));
}

/** Records the answers. Empty lists are left out, because a changed marker restarts the service. */
export function withConsent(marker: Marker, { plan, service }: Comparison): Marker {
  const keysOf = (wishes: readonly Wish[] = []): readonly string[] =>
    wishes.filter((wish) => wish.service === service.service).map(({ key }) => key);
  const granted = keysOf(plan.granted);
  const lists = {
    // The pin records a device. A new key here would restart the service.
    granted: keysOf(plan.granted.filter(({ privilege }) => privilege?.kind !== 'device')),
    declined: [...(marker.declined ?? []), ...keysOf(plan.declined)].filter((key) => !granted.includes(key)),
    privileges: service.privileges.map(markOf),
  };
  const next = { ...marker };
  for (const name of ['granted', 'declined', 'privileges'] as const) {
    if (lists[name].length === 0) delete next[name];
    else next[name] = [...new Set(lists[name])].sort();
  }
  return next;
}

/** The same before and after `withAppId`. */
function markOf(privilege: Privilege): string {
  return fingerprint(privilege.kind === 'network_of' ? privilege.kind : privilegeKey(privilege));
}

/** Keeps the service's name while its app does not exist. */
async function withAppId(privilege: Privilege, { context, plan, apps }: Comparison): Promise<Privilege> {
  if (privilege.kind !== 'network_of') return privilege;
  const known = [...plan.services, ...apps.map(({ app, marker }) => ({ ...marker, app }))];
  const other = known.find(({ service }) => service === privilege.app);
  if (other === undefined) return privilege;
  const app = await orAbsent(context.api.get(`/apps/${other.app}`));
  return { ...privilege, app: app?.id ?? privilege.app, type: other.type };
}

async function describe(
  api: Client,
  verb: string,
  all: readonly Privilege[],
  except: readonly Privilege[],
): Promise<readonly string[]> {
  const changed = all.filter((each) => !hasPrivilege(except, each));
  const texts = (await withAppNames(api, changed)).map((each) => showPrivilege(each).join('='));
  return texts.length === 0 ? [] : [`${verb} ${texts.join(', ')}`];
}
