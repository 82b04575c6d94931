import type { Socket } from 'node:net';
import { systemCall } from '../../../../lib/files/system-calls.ts';

/** From linux/netfilter_ipv4.h. The option needs no privilege, and exists for TCP but not for UDP. */
const [SOL_IP, SO_ORIGINAL_DST] = [0, 80];
const SOCKADDR_BYTES = 16;

/** The port that the client connected to, before the firewall changed it. Null if the kernel does not know. */
export function dialledPort(socket: Socket): number | null {
  const handle = Reflect.get(socket, '_handle') as { readonly fd: number } | null;
  const place = Buffer.alloc(SOCKADDR_BYTES);
  try {
    systemCall('getsockopt', handle?.fd ?? -1, SOL_IP, SO_ORIGINAL_DST, place, Uint32Array.of(place.length));
    return place.readUInt16BE(2);
  } catch {
    return null;
  }
}
