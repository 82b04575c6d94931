import type { ContainerInspectInfo } from 'dockerode';
import type { DynoId } from '../../../../src/ids.ts';
import type { DynoRuntimeEvent } from '../../../../src/interfaces/runtime.ts';
import { listeningHosts, type ListedDyno } from './networks/network-holders.ts';
import { DockerDyno, KILLED } from './docker-dyno.ts';
import { isAlive } from '../../../lib/docker/docker.ts';
import { inspectContainer, isRefusal } from '../../../lib/docker/engine.ts';
import { LABEL } from './labels.ts';
import type { DockerParts } from './parts.ts';
import { acceptingAddress, ALIVE_MS } from '../lib/watch-address.ts';

const ASK_MS_MAX = 15_000;
/** Generous because the agent is busy at startup. A healthy dyno that misses this timeout would get no requests. */
const ACCEPT_MS_MAX = 2_000;

type State = Pick<ContainerInspectInfo['State'], 'Running' | 'ExitCode' | 'OOMKilled' | 'StartedAt'>;

type AdoptOptions = {
  readonly parts: DockerParts;
  /** Number of the last log line that a previous agent reported. */
  readonly lastSeq: (dyno: DynoId) => number;
  readonly emit: (event: DynoRuntimeEvent) => void;
};

/** Adopts a dyno that a previous agent started. */
export async function adoptDyno(
  listed: ListedDyno,
  { parts, lastSeq, emit }: AdoptOptions,
): Promise<DockerDyno> {
  const { Id, Labels, holder } = listed;
  const id = dynoIdOf(Labels);
  const toldSeq = lastSeq(id);
  const port = Labels[LABEL.port] ? Number(Labels[LABEL.port]) : null;
  const otherPorts = Labels[LABEL.otherPorts]?.match(/\d+/g)?.map(Number);
  const container = parts.engine.getContainer(Id);
  const State = await stateOf(listed, parts);
  const hosts = listeningHosts(holder);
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

/** A power cut can damage a container so that the Engine lists it, but cannot describe it. */
async function stateOf(
  { Id, Labels, State, Created }: ListedDyno,
  { engine, log }: DockerParts,
): Promise<State> {
  try {
    return (await inspectContainer(engine.getContainer(Id), ASK_MS_MAX)).State;
  } catch (err) {
    if (!isRefusal(err)) throw err;
    log.warn(
      { container: Id, app: Labels[LABEL.app], dyno: Labels[LABEL.name], err },
      'a container is damaged; its dyno gets a new one once it has stopped',
    );
    const StartedAt = new Date(Created * 1_000).toISOString();
    return { Running: isAlive(State), ExitCode: KILLED, OOMKilled: false, StartedAt };
  }
}

export function dynoIdOf(labels: Readonly<Record<string, string>>): DynoId {
  return (labels[LABEL.dyno] ?? '') as DynoId;
}
