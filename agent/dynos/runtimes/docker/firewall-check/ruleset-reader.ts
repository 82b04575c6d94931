import type { Duplex } from 'node:stream';
import { run } from '../../../../../outside/run.ts';
import { within } from '../../../../lib/docker/engine.ts';
import { startAttached } from '../../../../lib/docker/line-helper.ts';
import { withToolbox } from '../../../../lib/docker/toolbox.ts';
import { Frames } from '../output/frames.ts';
import { hostContainer, type HostHelper } from '../host-script.ts';
import { END_OF_RULESET, parseRuleset, PRINT_RULESET, type Ruleset } from './ruleset.ts';

const READ_MS_MAX = 30_000;
/** Leaves room for block lists with 100,000 rules. */
const BYTES_MAX = 64 * 2 ** 20;

/**
 * Reads the host's firewall rules, one call at a time. An agent that is not root keeps one helper container for this,
 * because starting one every minute would cost CPU time and wear out an SD card. The helper prints the rules for each
 * line of input, and ends with the agent's connection.
 */
export class RulesetReader {
  readonly #helper: HostHelper;
  #connection: Duplex | null = null;

  constructor(helper: HostHelper) {
    this.#helper = helper;
  }

  async read(): Promise<Ruleset> {
    if (process.getuid?.() === 0) {
      const limits = { withinMs: READ_MS_MAX, bytesMax: BYTES_MAX };
      return parseRuleset(await run('/bin/sh', ['-c', PRINT_RULESET], limits));
    }
    try {
      return parseRuleset(await within(READ_MS_MAX, 'a request to read firewall rules', this.#ask()));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    this.#connection?.destroy();
    this.#connection = null;
  }

  async #ask(): Promise<string> {
    if (this.#connection?.writable !== true) this.#connection = await this.#start();
    const connection = this.#connection;
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    let printed = '';
    let tail = '';
    const frames = new Frames((bytes, isStderr) => {
      if (isStderr) return;
      const text = bytes.toString('latin1');
      printed += text;
      tail = (tail + text).slice(-END_OF_RULESET.length);
      if (tail === END_OF_RULESET) resolve(printed);
      else if (printed.length > BYTES_MAX) reject(new Error('the firewall rules exceed 64 MiB'));
    });
    const onData = (data: Buffer): void => frames.push(data);
    const onClose = (): void => reject(new Error('the helper container has ended'));
    connection.on('data', onData).on('close', onClose).write('\n');
    try {
      return await promise;
    } finally {
      connection.off('data', onData).off('close', onClose);
    }
  }

  async #start(): Promise<Duplex> {
    const plain = hostContainer(['-c', `while read -r _; do ${PRINT_RULESET} done`], this.#helper, 'ro');
    return await withToolbox(this.#helper, () =>
      startAttached(this.#helper.engine, { ...plain, StopSignal: 'SIGKILL' }),
    );
  }
}
