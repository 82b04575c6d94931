import * as cbor from '@ipld/dag-cbor';
import type { Connection, Stream } from '@libp2p/interface';
import type { Logger } from 'pino';
import { z } from 'zod';
import type { PeerId } from '../../../src/ids.ts';
import type { StandingHandler } from '../../../src/interfaces/mesh.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { abortQuietly } from './abort.ts';
import { Channel } from './channel.ts';
import { countCborItems } from './count-cbor-items.ts';
import { PROTOCOL } from './protocols.ts';
import { readAll } from './read-all.ts';

/** Enough for the membership ops of a cluster that has had thousands of hosts. */
const BYTES_MAX = 2 * 1024 * 1024;
const OPS_MAX = 4_096;
/** In all ops together. A membership op has about 40. */
const ITEMS_MAX = 40 * OPS_MAX;
const ANSWER_MS = 10_000;

const proofShape = z.object({ ops: z.array(z.instanceof(Uint8Array)) });

/**
 * Resolves disagreements about membership. A member that rejects us has either removed us or lost the record of our
 * admission. Both sides exchange their signed membership ops, so the outdated side catches up. Strangers may use this
 * protocol, because only ops signed by members are trusted.
 */
export class Standing {
  readonly #tasks: Tasks;
  readonly #log: Logger;
  #handler: StandingHandler | null = null;

  constructor(tasks: Tasks, log: Logger) {
    this.#tasks = tasks;
    this.#log = log;
  }

  onStanding(handler: StandingHandler): void {
    this.#handler = handler;
  }

  /**
   * Call after a member rejects our control stream, while the connection is still open.
   * @param showsOwn false to hear the other side without changing it
   */
  async ask(connection: Connection, showsOwn: boolean = true): Promise<void> {
    const handler = this.#handler;
    if (handler === null) return;
    const peer = connection.remotePeer.toString() as PeerId;
    const signal = AbortSignal.timeout(ANSWER_MS);
    try {
      const stream = await connection.newStream(PROTOCOL.standing, { signal });
      await this.#exchange(stream, async (channel) => {
        channel.end(cbor.encode({ ops: showsOwn ? await handler.show(peer) : [] }));
        handler.take(peer, await readProof(channel));
      });
    } catch (err) {
      // The next dial tries again.
      this.#log.debug({ peer, err }, 'membership check failed');
    }
  }

  /** Handles the standing protocol, which is open to strangers. */
  handleStream(stream: Stream, connection: Connection): void {
    const handler = this.#handler;
    const asked = connection.streams.filter(
      ({ protocol, direction }) => protocol === PROTOCOL.standing && direction === 'inbound',
    );
    if (handler === null || asked.length > 1) {
      abortQuietly(stream, 'Only one membership check is allowed at a time');
      return;
    }
    const peer = connection.remotePeer.toString() as PeerId;
    this.#tasks.run('answer a membership check', async () => {
      try {
        await this.#exchange(stream, async (channel) => {
          handler.take(peer, await readProof(channel));
          channel.end(cbor.encode({ ops: await handler.show(peer) }));
        });
      } catch (err) {
        this.#log.debug({ peer, err }, 'could not answer a membership check');
      }
    });
  }

  async #exchange(stream: Stream, speak: (channel: Channel) => Promise<void>): Promise<void> {
    const channel = new Channel(stream, () => channel.destroy());
    using _ = setTimeout(
      () => channel.destroy(new Error('The membership check timed out')),
      ANSWER_MS,
    ).unref();
    try {
      await speak(channel);
    } catch (error) {
      channel.destroy();
      throw error;
    }
  }
}

async function readProof(channel: Channel): Promise<readonly Uint8Array[]> {
  const bytes = await readAll(channel, BYTES_MAX);
  if (countCborItems(bytes) > OPS_MAX) throw new Error('The membership check has too many ops');
  const { ops } = proofShape.parse(cbor.decode(bytes));
  if (ops.reduce((sum, op) => sum + countCborItems(op), 0) > ITEMS_MAX)
    throw new Error('The ops of the membership check have too many fields');
  return ops;
}
