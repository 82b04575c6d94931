import { pipeline, type Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { Container, ContainerCreateOptions } from 'dockerode';
import { extract, pack } from 'tar-stream';
import type { Logger } from 'pino';
import { nullIfNotFound, within } from '../../../../lib/docker/engine.ts';

const ASK_MS_MAX = 30_000;
const PING_BYTES_MAX = 4 * 2 ** 20;
const IMAGES_MAX = 1_000;
const CAPABILITIES = 'SCHILY.xattr.security.capability';

/**
 * Debian 12 and Ubuntu mark `ping` with the capability NET_RAW, and Linux refuses to start such a program in a container
 * that lacks it. Without the mark, it uses the ICMP sockets that Docker allows to everyone, which cannot forge packets.
 */
export class PlainPing {
  /** Images that need no change. */
  readonly #plain = new Set<string>();

  /** Removes the mark in a container that has not started. A failure is only logged, as few programs need `ping`. */
  async unmark(container: Container, request: ContainerCreateOptions, log: Logger): Promise<void> {
    const { Image: image = '' } = request;
    if (this.#plain.has(image) || hasRawSockets(request) || mountsPing(request)) return;
    try {
      if (await within(ASK_MS_MAX, 'a request to copy files', rewritePing(container))) return;
      if (this.#plain.size >= IMAGES_MAX) this.#plain.clear();
      this.#plain.add(image);
    } catch (err) {
      log.info({ image, err }, "could not prepare an image's ping");
    }
  }
}

function hasRawSockets({ HostConfig = {} }: ContainerCreateOptions): boolean {
  const added = (HostConfig.CapAdd ?? []) as readonly string[];
  return HostConfig.Privileged === true || added.includes('NET_RAW') || added.includes('ALL');
}

/** The file would then belong to the host or to a volume. */
function mountsPing({ HostConfig: { Mounts = [], Binds = [] } = {} }: ContainerCreateOptions): boolean {
  const paths = [...Mounts.map(({ Target }) => Target), ...Binds.map((text) => text.split(':')[1] ?? '')];
  return paths.some((path) => /^(?:\/usr)?(?:\/bin(?:\/ping)?)?$/.test(path));
}

/** Returns whether the file had the mark. Where the file is in /usr/bin, /bin is a link to that. */
async function rewritePing(container: Container): Promise<boolean> {
  const archive = await container.getArchive({ path: '/bin/ping' }).catch(nullIfNotFound);
  if (archive === null) return false;
  const copy = pack();
  let isMarked = false;
  for await (const entry of pipeline(archive as Readable, extract(), () => {})) {
    const { name, type, size, mode, uid, gid, mtime, pax } = entry.header;
    if (
      name === 'ping' &&
      type === 'file' &&
      size <= PING_BYTES_MAX &&
      Object.hasOwn(pax ?? {}, CAPABILITIES)
    ) {
      copy.entry({ name, mode, uid, gid, mtime }, await buffer(entry));
      isMarked = true;
    } else entry.resume();
  }
  copy.finalize();
  if (isMarked) await container.putArchive(await buffer(copy), { path: '/bin' });
  return isMarked;
}
