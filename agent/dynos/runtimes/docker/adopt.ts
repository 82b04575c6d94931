import type { ContainerInfo } from 'dockerode';
import type { DynoId } from '../../../../src/ids.ts';
import type { DynoRuntimeEvent } from '../../../../src/interfaces/runtime.ts';
import {
  listeningHosts,
  networkHolderIdOf,
  networkHolderOf,
  type NetworkHolder,
} from './networks/network-holders.ts';
import { DockerDyno } from './docker-dyno.ts';
import { within } from '../../../lib/docker/engine.ts';
import { LABEL } from './labels.ts';
import type { DockerParts } from './parts.ts';
import { acceptingAddress } from '../lib/watch-address.ts';

const ASK_MS_MAX = 15_000;
/** Generous because the agent is busy at startup. A healthy dyno that misses this timeout would get no requests. */
const ACCEPT_MS_MAX = 2_000;
/** A dyno without a port counts as up after running this long. */
const ALIVE_MS = 500;

type AdoptOptions = {
  readonly parts: DockerParts;
  readonly isKnown: (dyno: DynoId) => boolean;
  /** Number of the last log line that a previous agent reported. */
  readonly lastSeq: (dyno: DynoId) => number;
  readonly emit: (event: DynoRuntimeEvent) => void;
};

/** Adopts the dynos that a previous agent started, given the Engine's list of this peer's containers. */
export async function adoptDynos(
  infos: readonly ContainerInfo[],
  options: AdoptOptions,
): Promise<readonly DockerDyno[]> {
  const networkHolders = new Map(
    infos.map((info) => [info.Id, networkHolderOf(info, options.parts.network.name)]),
  );
  const news = infos.filter(
    ({ Labels, State }) =>
      Labels[LABEL.role] === 'dyno' && State !== 'created' && !options.isKnown(dynoIdOf(Labels)),
  );
  return await Promise.all(
    news.map((info) => adoptDyno(info, networkHolders.get(networkHolderIdOf(info.Labels)) ?? null, options)),
  );
}

/** @param networkHolder null if the holder is no longer running */
async function adoptDyno(
  { Id, Labels }: ContainerInfo,
  networkHolder: NetworkHolder | null,
  { parts, lastSeq, emit }: AdoptOptions,
): Promise<DockerDyno> {
  const id = dynoIdOf(Labels);
  const toldSeq = lastSeq(id);
  const port = Labels[LABEL.port] ? Number(Labels[LABEL.port]) : null;
  const otherPorts = Labels[LABEL.otherPorts]?.match(/\d+/g)?.map(Number);
  const container = parts.engine.getContainer(Id);
  const { State } = await within(ASK_MS_MAX, 'a request to inspect a container', container.inspect());
  const hosts = listeningHosts(networkHolder);
  const isLender = Labels[LABEL.lends] === 'yes';
  const dyno = new DockerDyno({
    dyno: id,
    name: Labels[LABEL.name] ?? '',
    container,
    networkHolder: Labels[LABEL.networkHolder] ?? '',
    hosts,
    port,
    otherPorts,
    isLender,
    isSlug: Labels[LABEL.format] === 'slug',
    labels: JSON.parse(Labels[LABEL.labels] ?? '{}') as Record<string, string>,
    stopSignal: Labels[LABEL.stopSignal] || undefined,
    stdio: null,
    isAttached: Labels[LABEL.attached] === 'yes',
    position: await parts.files.position(id, toldSeq),
    toldSeq,
    emit,
  });
  const outOfMemory = State.OOMKilled && State.ExitCode !== 0;
  dyno.found({
    listening:
      State.Running && port !== null ? await acceptingAddress(hosts, port, ACCEPT_MS_MAX, otherPorts) : null,
    alive:
      State.Running && (port === null || isLender) && Date.now() - Date.parse(State.StartedAt) > ALIVE_MS,
    exited: State.Running ? null : { status: State.ExitCode, signal: null, outOfMemory },
  });
  return dyno;
}

export function dynoIdOf(labels: Readonly<Record<string, string>>): DynoId {
  return (labels[LABEL.dyno] ?? '') as DynoId;
}
