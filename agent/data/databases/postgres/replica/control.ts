import { randomUUID } from 'node:crypto';
import type { Duplex } from 'node:stream';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import type { Order } from '../../../../../src/data/roles/replica-types.ts';
import { within } from '../../../../lib/waiting/within.ts';

/** `services/postgresql/replication/orders` explains them. */
const PHASES = ['busy', 'empty', 'stopped', 'replaying', 'standby', 'alone', 'leading'] as const;

export type ScriptState = {
  /** The script has taken up the latest order. */
  readonly isCurrent: boolean;
  readonly phase: (typeof PHASES)[number];
  /** The end of the WAL on disk when the script last looked. */
  readonly position: number;
  readonly problem: string;
};

const ANSWER_MS = 3_000;
const OUTPUT_CHARACTERS_MAX = 4_096;

/** Talks to the server's script through one lasting command in the dyno, because the agent may not reach its files. */
export class Control implements Disposable {
  readonly #dyno: ReplicaDyno;
  #stdio: Duplex | null = null;
  #isDisposed: boolean = false;

  constructor(dyno: ReplicaDyno) {
    this.#dyno = dyno;
  }

  state(): Promise<ScriptState> {
    return this.#exchange('');
  }

  /** @param words from `orderWords` */
  give(words: string): Promise<ScriptState> {
    return this.#exchange(`${randomUUID()} ${words}`);
  }

  /** Makes the script carry out its order again. */
  remind(): Promise<ScriptState> {
    return this.#exchange('again');
  }

  async #exchange(line: string): Promise<ScriptState> {
    try {
      const stdio = this.#stdio?.readable === true ? this.#stdio : await this.#open();
      return await ask(stdio, line);
    } catch (error) {
      this.#close();
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#close();
  }

  async #open(): Promise<Duplex> {
    this.#close();
    const starting = this.#dyno.exec({ command: 'exec bash replication/control', env: {}, tty: null });
    const { stdio } = await within(starting, ANSWER_MS, silence, (late) => late.stdio.destroy());
    this.#stdio = stdio;
    if (this.#isDisposed) throw new Error('The driver is closed');
    // A session that starts late displaces newer ones, so it must get no order before it has answered.
    await ask(stdio, '');
    return stdio;
  }

  #close(): void {
    this.#stdio?.destroy();
    this.#stdio = null;
  }
}

/** An order as the script reads it. */
export function orderWords(order: Order, dyno: ReplicaDyno): string {
  if (order.tag === 'idle') return 'idle';
  const word = (flag: boolean): string => (flag ? 'yes' : 'no');
  return order.tag === 'lead'
    ? `lead ${dyno.secret} ${order.follower ?? '-'} ${word(order.waits)} ${word(order.isTakeover)} ${order.former ?? '-'}`
    : `follow ${dyno.secret} ${order.name} ${word(order.mayRebuild)} ${dyno.upstream.host} ${dyno.upstream.port} ${word(order.isLossless === true)} ${word(order.mayUseReserve !== true)}`;
}

async function ask(stdio: Duplex, line: string): Promise<ScriptState> {
  const { promise, resolve, reject } = Promise.withResolvers<ScriptState>();
  let output = '';
  const onData = (chunk: Buffer): void => {
    output = (output + chunk.toString()).slice(-OUTPUT_CHARACTERS_MAX);
    const state = parseState(output);
    if (state !== null) resolve(state);
  };
  const onEnd = (): void => reject(new Error(`The server's script takes no orders: ${output.trim()}`));
  stdio.on('data', onData).on('end', onEnd).on('close', onEnd);
  try {
    stdio.write(`${line}\n`);
    return await within(promise, ANSWER_MS, silence);
  } finally {
    stdio.off('data', onData).off('end', onEnd).off('close', onEnd);
  }
}

function parseState(output: string): ScriptState | null {
  const [, current, name, position, problem = ''] = /^state (yes|no) (\w+) (\d+) ?(.*)\n/m.exec(output) ?? [];
  const phase = PHASES.find((each) => each === name);
  if (phase === undefined) return null;
  return { isCurrent: current === 'yes', phase, position: Number(position), problem };
}

function silence(): Error {
  return new Error("The server's script does not answer");
}
