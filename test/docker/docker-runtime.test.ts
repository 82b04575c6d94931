// @module-tag docker
import { pino } from 'pino';
import { openDockerRuntime } from '../../agent/dynos/runtimes/docker/docker-runtime.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { freezerContract } from '../contract/freezer.ts';
import { insideContract } from '../contract/inside.ts';
import { runtimeContract } from '../contract/runtime.ts';
import { leaseAndDevicesContract } from '../contract/lease-and-devices.ts';
import { isolatedContract } from '../contract/isolated.ts';

const log = pino({ level: process.env['KITH_TEST_LOG'] ?? 'silent' });

const open = (dir: string): Promise<Runtime> =>
  openDockerRuntime({ dir: `${dir}/data`, log, stackImage: STACK_IMAGE });

runtimeContract('docker', open);
insideContract('docker', open);
leaseAndDevicesContract('docker', open);
freezerContract('docker', open);
isolatedContract('docker', open);
