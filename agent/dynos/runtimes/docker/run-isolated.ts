import { once } from 'node:events';
import { addAbortSignal } from 'node:stream';
import type { IsolatedSpec } from '../../../../src/interfaces/runtime.ts';
import { unlessGone, within } from '../../../lib/docker/engine.ts';
import { helperName } from '../../../lib/docker/helper-name.ts';
import { startAttached } from '../../../lib/docker/line-helper.ts';
import { withSelinuxLabels } from '../../../lib/docker/selinux.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import { ISOLATED_LIMITS, ISOLATED_UID, isolatedPlace } from '../lib/isolated.ts';
import { bind } from './bind.ts';
import type { HostHelper } from './host-script.ts';
import { LABEL, ownedBy } from './labels.ts';
import { Frames } from './output/frames.ts';

const STOP_MS_MAX = 60_000;

/** See `Runtime.runIsolated`. */
export async function runInIsolatedContainer(
  { engine, image, peer }: HostHelper,
  spec: IsolatedSpec,
  signal: AbortSignal,
): Promise<string> {
  const uid = mayChangeOwners() ? ISOLATED_UID : null;
  await using place = await isolatedPlace(spec, uid);
  const name = helperName('test-restore');
  const request = await withSelinuxLabels(engine, {
    name,
    Image: image,
    Entrypoint: [...place.argv],
    Cmd: [],
    StopSignal: 'SIGKILL',
    User: `${uid ?? process.getuid?.()}:${uid ?? process.getgid?.()}`,
    WorkingDir: '/tmp',
    Env: ['HOME=/tmp', 'TMPDIR=/tmp'],
    Healthcheck: { Test: ['NONE'] },
    // An image that was committed from a dyno has that dyno's id.
    Labels: { [LABEL.dyno]: '', ...ownedBy(peer, 'image') },
    HostConfig: {
      NetworkMode: 'none',
      Init: true,
      ReadonlyRootfs: true,
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges'],
      Memory: spec.memoryMiB * 1024 ** 2,
      MemorySwap: spec.memoryMiB * 1024 ** 2,
      CpuShares: ISOLATED_LIMITS.cpuShares,
      PidsLimit: ISOLATED_LIMITS.processes,
      Ulimits: [{ Name: 'core', Soft: 0, Hard: 0 }],
      Mounts: place.mounts.map(({ source, path, isReadOnly }) => bind(source, path, isReadOnly === true)),
    },
  });
  let output = '';
  const frames = new Frames((bytes) => {
    if (spec.output === undefined) output = (output + bytes.toString()).slice(-ISOLATED_LIMITS.outputBytes);
    else spec.output.write(Buffer.from(bytes));
  });
  const connection = await startAttached(engine, request);
  try {
    for await (const chunk of addAbortSignal(signal, connection)) {
      frames.push(chunk as Buffer);
      if (spec.output?.writableNeedDrain === true) await once(spec.output, 'drain', { signal });
    }
    return output;
  } finally {
    await within(STOP_MS_MAX, 'a request to stop a helper', unlessGone(engine.getContainer(name).kill()));
  }
}
