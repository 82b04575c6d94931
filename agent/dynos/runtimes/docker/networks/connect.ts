import type { Duplex } from 'node:stream';
import { ownAddresses } from '../../../../../src/dynos/networks/own-addresses.ts';
import type { DynoPort } from '../../../../../src/interfaces/runtime.ts';
import { connectToAny } from '../../lib/connect-to-any.ts';
import type { DockerDyno } from '../docker-dyno.ts';
import type { DockerParts } from '../parts.ts';
import { LoopbackDoor } from './loopback-door.ts';

/** A firewall in the dyno, such as a VPN's, may drop the attempt. The door still works then. */
const DIRECT_MS = 2_000;

const doors = new WeakMap<DockerDyno, LoopbackDoor>();

/** Connects to a dyno at its address, or else at its loopback. Null if it listens at neither. */
export async function connectToContainer(
  parts: DockerParts,
  dyno: DockerDyno,
  asked: DynoPort,
): Promise<Duplex | null> {
  const { dyno: id, container, hosts } = dyno.parts;
  const port = asked === 'PORT' ? (dyno.address?.port ?? dyno.parts.port) : asked;
  if (port === null) return null;
  const onHost = await parts.hostAccess.listenersBeside(id);
  if (onHost !== null) {
    const listeners = onHost
      .filter((each) => each.protocol === 'tcp' && each.port === port)
      .map((each) => ({ host: each.host, isOwn: each.container === container.id }));
    return await connectToAny(ownAddresses(listeners), port);
  }
  // The check above misses a dyno in the host's network if it has just ended.
  if (hosts.includes(parts.network.gateway)) return null;
  const door = doors.get(dyno) ?? new LoopbackDoor(parts, dyno.parts.networkHolder);
  doors.set(dyno, door);
  return (
    (door.hasLedTo(port) ? null : await connectToAny(hosts, port, DIRECT_MS)) ?? (await door.connect(port))
  );
}
