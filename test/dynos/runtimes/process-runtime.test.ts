// @module-tag python
import { pino } from 'pino';
import { openProcessRuntime } from '../../../agent/dynos/runtimes/process/process-runtime.ts';
import { freezerContract } from '../../contract/freezer.ts';
import { insideContract } from '../../contract/inside.ts';
import { runtimeContract } from '../../contract/runtime.ts';
import { leaseAndDevicesContract } from '../../contract/lease-and-devices.ts';
import { isolatedContract } from '../../contract/isolated.ts';

const log = pino({ level: 'silent' });

runtimeContract('process with bubblewrap', (dir) => openProcessRuntime({ dir: `${dir}/data`, log }));
runtimeContract('process without namespaces', (dir) =>
  openProcessRuntime({ dir: `${dir}/data`, log, bubblewrap: 'off' }),
);

for (const bubblewrap of ['auto', 'off'] as const) {
  leaseAndDevicesContract(`process, bubblewrap ${bubblewrap}`, (dir) =>
    openProcessRuntime({ dir: `${dir}/data`, log, bubblewrap }),
  );
  for (const cgroups of ['auto', 'off'] as const) {
    insideContract(`process, bubblewrap ${bubblewrap}, control groups ${cgroups}`, (dir) =>
      openProcessRuntime({ dir: `${dir}/data`, log, bubblewrap, cgroups }),
    );
  }
}

for (const [bubblewrap, cgroups] of [
  ['auto', 'auto'],
  ['auto', 'off'],
  ['off', 'off'],
] as const) {
  freezerContract(`process, bubblewrap ${bubblewrap}, control groups ${cgroups}`, (dir) =>
    openProcessRuntime({ dir: `${dir}/data`, log, bubblewrap, cgroups }),
  );
}

for (const cgroups of ['auto', 'off'] as const)
  isolatedContract(
    `process, cgroups ${cgroups}`,
    (dir) => openProcessRuntime({ dir: `${dir}/data`, log, cgroups }),
    ['bubblewrap'],
  );
