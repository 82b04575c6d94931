import type { DynoId } from '../../../src/ids.ts';
import type { DynoRuntimeEvent } from '../../../src/interfaces/runtime.ts';
import type { OutputLog } from '../lib/output-log.ts';
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';

export type Ending = Pick<
  Extract<DynoRuntimeEvent, { tag: 'exited' }>,
  'status' | 'signal' | 'outOfMemory' | 'isHostFull'
>;

type Followed = { readonly output: OutputLog; readonly ended: PromiseWithResolvers<Ending> };

/** A fast command can print and exit before its start resolves. This is more than it can print in that time. */
const EARLY_EVENTS_MAX = 10_000;

/** Collects the output and exit status of selected dynos from the runtime's events. */
export class EndedDynos {
  readonly #followed = new Map<DynoId, Followed>();
  #starts = 0;
  #early: DynoRuntimeEvent[] = [];

  follow(dyno: DynoId, output: OutputLog): void {
    this.#followed.set(dyno, { output, ended: Promise.withResolvers() });
  }

  /** Follows the dyno that `start` creates, from its first line of output. */
  async followNext<Started extends { readonly dyno: DynoId }>(
    output: OutputLog,
    start: () => Promise<Started>,
  ): Promise<Started> {
    this.#starts += 1;
    try {
      const started = await start();
      this.follow(started.dyno, output);
      for (const event of this.#early) if (event.dyno === started.dyno) this.onRuntime(event);
      return started;
    } finally {
      this.#starts -= 1;
      if (this.#starts === 0) this.#early = [];
    }
  }

  onRuntime(event: DynoRuntimeEvent): void {
    const followed = this.#followed.get(event.dyno);
    if (followed === undefined) {
      if (this.#starts > 0 && this.#early.length < EARLY_EVENTS_MAX) this.#early.push(event);
    } else if (event.tag === 'output') {
      followed.output.write(`${event.text}\n`);
    } else if (event.tag === 'exited') {
      const { status, signal, outOfMemory, isHostFull } = event;
      followed.ended.resolve({ status, signal, outOfMemory, ...(isHostFull && { isHostFull }) });
    }
  }

  /** Waits for a dyno to exit, or rejects when `signal` aborts. Either way, stops following it. */
  async ended(dyno: DynoId, signal: AbortSignal): Promise<Ending> {
    const followed = this.#followed.get(dyno);
    if (followed === undefined) throw new Error(`Dyno "${dyno}" is not being followed`);
    try {
      return await unlessAborted(followed.ended.promise, signal);
    } finally {
      this.#followed.delete(dyno);
    }
  }
}
