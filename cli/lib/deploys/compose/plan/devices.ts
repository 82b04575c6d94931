import { DEVICE_PATTERN } from '../../../../../src/ledger/apps/placement-rules.ts';
import { equalsRoot } from '../../../../../src/ledger/ways/equals-root.ts';
import type { Field } from '../file/field.ts';
import type { Planning, ServicePlan } from './plan-types.ts';

type Devices = Pick<ServicePlan, 'devices' | 'lacksDevices'>;

/** A device that equals root needs consent. A service that runs once gets no devices, and so asks for none. */
export function planDevices(
  service: string,
  field: Field,
  runsOnce: boolean,
  { ask, note }: Planning,
): Devices {
  const withheld: string[] = [];
  const devices = field
    .get('devices')
    .items()
    .flatMap((item) => {
      const written = item.get('source').mustText();
      const path = written.replace(/\/$/, '');
      const target = item.get('target').text() ?? written;
      if (!DEVICE_PATTERN.test(path)) {
        note(item, 'Ignored. A device must be a path in /dev');
        return [];
      }
      const privilege = { kind: 'device', path } as const;
      const wish = { service, kind: 'privileges', key: `device ${path}`, privilege } as const;
      if (!runsOnce && equalsRoot(privilege) && !ask(wish)) {
        note(
          item,
          'Ignored. An admin can grant it with --allow privileges. A serial adapter needs no consent under its path in /dev/serial/by-id',
        );
        withheld.push(path);
        return [];
      }
      if (target !== written) note(item, `The device appears as ${path}, not as ${target}`);
      return [path];
    });
  return { devices, ...(withheld.length > 0 && { lacksDevices: true }) };
}

/** Even without consent, the service and its volumes belong on the host that has the devices. */
export function wantsDevices({ devices, lacksDevices }: Devices): boolean {
  return devices.length > 0 || lacksDevices === true;
}
