import { messageOf } from '../../../src/errors.ts';
import { argsOf, isSealed, type Args } from '../../../src/lib/settings/sealed-words.ts';
import type { DynoEffect, DynoLife } from '../../../src/dynos/life/types.ts';
import type { Outcome } from '../../../src/ledger/health-checks/check-types.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { DynoAddress, Runtime } from '../../../src/interfaces/runtime.ts';
import { CommandProber } from './command-prober.ts';
import { unknown } from './outcomes.ts';
import { answersAtAll, probeHttp, refusesConnections, type HttpTarget } from './probe-http.ts';
import type { PortProtocol } from '../../../src/ledger/traffic/rule-types.ts';

export type ProberParts = {
  readonly runtime: Pick<Runtime, 'exec' | 'pausedMs'>;
  readonly closing: AbortSignal;
  readonly speaksHttp2: (life: DynoLife) => boolean;
  readonly protocolOf?: (life: DynoLife) => PortProtocol | undefined;
  readonly environment: (life: DynoLife) => Args;
};

/** Runs the probes that `src/dynos/health/watch.ts` asks for. */
export class Prober {
  readonly #parts: ProberParts;
  /** By the index of the check. */
  readonly #commands = new Map<DynoId, CommandProber[]>();

  constructor(parts: ProberParts) {
    this.#parts = parts;
    parts.closing.addEventListener('abort', () => {
      for (const dyno of this.#commands.keys()) this.forget(dyno);
    });
  }

  /** Always gives an outcome, because the check's next probe waits for it. */
  async probe(life: DynoLife, effect: DynoEffect & { tag: 'probe' }): Promise<Outcome> {
    const pausedMs = (): number => this.#parts.runtime.pausedMs?.(life.dyno) ?? 0;
    const before = pausedMs();
    const outcome = await this.#probe(life, effect);
    // Short pauses excuse nothing, or a dyno with a live copy could hang for ever.
    const isExcused = outcome.tag === 'failed' && pausedMs() - before > effect.check.timeoutMs / 2;
    return isExcused
      ? unknown('the dyno was paused to copy its volume')
      : await this.#withSilence(life, effect, outcome);
  }

  /** Corrects `hasAnswered` where the check itself cannot tell. */
  async #withSilence(
    life: DynoLife,
    { check, isDatabaseDown }: DynoEffect & { tag: 'probe' },
    outcome: Outcome,
  ): Promise<Outcome> {
    if (outcome.tag !== 'failed' || life.address === null) return outcome;
    const { hasAnswered, ...silent } = outcome;
    // A command such as curl also exits with an error if the server is gone.
    if (check.probe.tag === 'command' && hasAnswered === true && life.state.tag === 'up' && life.slot.listens)
      return (await refusesConnections(life.address, check.timeoutMs)) ? silent : outcome;
    // Routers hold connections to a database that may return, so a check that needs it times out.
    if (outcome.isTimeout !== true || isDatabaseDown !== true) return outcome;
    if (check.probe.tag !== 'http' && life.slot.type !== 'web') return outcome;
    const closing = AbortSignal.any([this.#parts.closing]);
    return (await answersAtAll(this.#targetOf(life, life.address), check.timeoutMs, closing))
      ? { ...outcome, hasAnswered: true }
      : outcome;
  }

  #targetOf(life: DynoLife, address: DynoAddress): HttpTarget {
    const { speaksHttp2, protocolOf } = this.#parts;
    return { ...address, isHttp2: speaksHttp2(life), protocol: protocolOf?.(life) ?? 'http' };
  }

  async #probe(life: DynoLife, { index, check }: DynoEffect & { tag: 'probe' }): Promise<Outcome> {
    const { probe, timeoutMs } = check;
    const { closing, environment } = this.#parts;
    try {
      closing.throwIfAborted();
      if (probe.tag === 'uptime') return { tag: 'passed' };
      if (probe.tag === 'command') {
        const args = isSealed(probe.command) ? argsOf(environment(life)) : {};
        return await this.#commandOf(life.dyno, index).probe(probe, timeoutMs, args);
      }
      if (life.address === null) return unknown('the dyno has no port');
      // A derived signal, because Node warns about many listeners on one.
      return await probeHttp(
        probe,
        this.#targetOf(life, life.address),
        timeoutMs,
        AbortSignal.any([closing]),
      );
    } catch (error) {
      return unknown(messageOf(error));
    }
  }

  forget(dyno: DynoId): void {
    this.#commands.get(dyno)?.forEach((command) => command.stop());
    this.#commands.delete(dyno);
  }

  #commandOf(dyno: DynoId, index: number): CommandProber {
    const commands = this.#commands.get(dyno) ?? [];
    this.#commands.set(dyno, commands);
    return (commands[index] ??= new CommandProber(this.#parts.runtime, dyno));
  }
}
