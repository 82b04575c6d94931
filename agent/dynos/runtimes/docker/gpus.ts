import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** NVIDIA's driver has one folder here for each GPU. */
const GPUS = '/proc/driver/nvidia/gpus';
/** Part of the NVIDIA Container Toolkit. The Engine looks for it before it offers GPUs. */
const HOOK = 'nvidia-container-runtime-hook';

/** The GPUs that the Engine can give to containers. */
export function countGpus(folder: string = GPUS, path: string = `${process.env['PATH']}:/usr/bin`): number {
  const hasToolkit = path.split(':').some((dir) => existsSync(join(dir, HOOK)));
  return hasToolkit && existsSync(folder) ? readdirSync(folder).length : 0;
}
