import { randomUUID } from 'node:crypto';
import { cpus, totalmem } from 'node:os';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import type { PeerIdentity } from '../../src/peer/state.ts';
import { isOwnStack, STACKS } from '../../src/stacks.ts';
import { judgePlace, readPlaceFacts, readRoutes } from '../../outside/host-place.ts';
import type { AgentConfig } from './config/config.ts';
import { BUILD } from '../lib/own-build.ts';
import { countGpus } from '../dynos/runtimes/docker/gpus.ts';
import { findOldInstallation } from '../hosts/upgrades/old-installation.ts';

/** The identity of a peer that has no runtime and no open ports yet. `startLoop` adds both before others hear of it. */
export function describePeer(
  known: Pick<PeerIdentity, 'signer' | 'cluster' | 'name' | 'incarnation' | 'hasStrangers'>,
): PeerIdentity {
  const oldInstallation = findOldInstallation();
  return {
    ...known,
    version: BUILD,
    ...(oldInstallation !== null && { oldInstallation }),
    arch: process.arch,
    labels: {},
    run: randomUUID(),
    capacity: { memoryMiB: Math.floor(totalmem() / 2 ** 20), cpus: cpus().length },
    runtime: 'none',
    isolation: '',
    addrs: { mesh: [], api: '', http: '', proxy: '' },
  };
}

/** Whether the host names its home, or is a rented server. */
export function hasStrangers({ home, guessesHome }: AgentConfig): boolean {
  return home != null || (guessesHome === true && judgePlace(readPlaceFacts(readRoutes())).tag !== 'home');
}

export function describeRuntime({
  kind,
  isolation,
  closesPorts,
}: Runtime): Pick<PeerIdentity, 'runtime' | 'isolation' | 'stacks' | 'gpus' | 'closesPorts'> {
  const stacks = kind === 'docker' ? STACKS.map(({ name }) => name).filter(isOwnStack) : [];
  const gpus = kind === 'docker' ? countGpus() : 0;
  return {
    runtime: kind,
    isolation,
    stacks,
    ...(gpus > 0 && { gpus }),
    ...(closesPorts === true && { closesPorts }),
  };
}
