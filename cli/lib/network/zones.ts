import type { ZoneResource } from '../../../src/api/certificates/zone.ts';
import type { Screen } from '../print/screen.ts';

const SOURCES: Readonly<Record<ZoneResource['source'], string>> = {
  dashboard: 'dashboard',
  domain: 'domain of all apps',
  'dns-hook': 'DNS hook',
  admin: 'added by an admin',
};

export function printZones(screen: Screen, zones: readonly ZoneResource[]): void {
  if (screen.isJson) return screen.json(zones);
  if (zones.length === 0)
    return screen.line('No reserved zones. An admin can add one with `kith zones:add ZONE`.');
  screen.table(
    ['ZONE', 'REASON', 'DELEGATED TO'],
    zones.map(({ name, source, users }) => [name, SOURCES[source], users.join(', ')]),
  );
}
