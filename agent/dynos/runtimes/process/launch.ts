import { MEMORY_VARIABLE } from '../../../../src/dyno-sizes.ts';
import type { DynoSpec } from '../../../../src/interfaces/runtime.ts';
import { splitsOutput } from '../../lib/splits-output.ts';
import type { Launch } from '../keeper/protocol.ts';
import { launchText } from '../lib/launch-text.ts';
import type { ConfineOptions } from './confinement.ts';
import type { DynoFiles } from './dyno-files.ts';
import type { Sandbox } from './sandbox.ts';
import { MEMORY_HARD_FACTOR } from '../../../../src/lib/limits/out-of-memory.ts';

export const DEFAULT_PATH = '/usr/local/bin:/usr/bin:/bin';
const TMP = '/tmp';

type Place = Pick<ConfineOptions, 'files' | 'uid' | 'owner' | 'devices' | 'cgroup'> & {
  readonly port: number | null;
  readonly sandbox: Sandbox;
};

/** Everything the keeper needs to run a dyno. */
export function launchOf(spec: DynoSpec, { port, sandbox, ...place }: Place): Launch {
  const tty = spec.attach?.tty ?? null;
  const { dyno, volumes, size } = spec;
  const { home, tmp, ...confinement } = sandbox.confine({
    ...place,
    dyno,
    volumes,
    rank: spec.rank,
    tty: tty !== null,
    isAttached: spec.attach !== null,
    processesMax: size.processes,
    leaseFile: spec.leaseFile,
  });
  const env = {
    PATH: DEFAULT_PATH,
    ...(tmp === TMP ? {} : { TMPDIR: tmp }),
    ...spec.env,
    ...(tty === null ? {} : { TERM: tty.term }),
    HOME: home,
    DYNO: spec.name,
    PS: spec.name,
    [MEMORY_VARIABLE]: String(size.memoryMiB),
    ...(port === null ? {} : { PORT: String(port) }),
  };
  return {
    ...confinement,
    dyno,
    labels: spec.labels,
    secrets: launchText(env, spec.command),
    stdio: stdioOf(spec, place.files),
    ownUid: place.uid,
    port,
    ...(spec.isUdpOnly === true ? { isUdpOnly: true } : {}),
    cgroup: place.cgroup,
    memoryMiBMax: size.memoryMiB * MEMORY_HARD_FACTOR,
  };
}

function stdioOf({ attach }: Pick<DynoSpec, 'attach'>, files: DynoFiles): Launch['stdio'] {
  if (attach === null) return { tag: 'log', outPath: files.outPath };
  const { outPath, inPath, errPath } = files;
  if (attach.tty === null)
    return { tag: 'pipes', outPath, inPath, ...(splitsOutput(attach) ? { errPath } : {}) };
  const { columns, rows } = attach.tty;
  return { tag: 'tty', columns, rows };
}
