import type { DynoId } from '../../../../src/ids.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { valueOf } from '../../../../src/network/routing/http1/http-syntax.ts';
import { DYNO_HEADER, relayRequest, WEB_PORT_HEADER } from '../../../../src/network/routing/http1/rewrite.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import type { Failure } from '../requests/failures.ts';
import type { Asker } from '../requests/loads.ts';
import type { Plan, Refusal, Step } from '../requests/plan.ts';
import { codeReply, farReply } from '../clients/reply.ts';
import type { RouterCore } from '../router-core.ts';
import { parseRulesHeader } from '../../../../src/network/routing/gate/rules-header.ts';
import type { Visit } from '../../../../src/network/routing/entrance.ts';
import { withoutMisleadingDate } from '../../../../src/network/routing/http1/misleading-date.ts';

/** Plan for a request from another router. It goes only to the local dyno that it names, or to its replacement. */
export class FarPlan implements Plan {
  readonly isRelay = true;
  readonly mayRepeat = false;
  readonly asker: Asker;
  readonly visit: Visit;
  readonly firstByteMs: number;
  readonly idleMs: number;
  /** The near router has applied the app's rules. */
  readonly #isChecked: boolean;
  #isUnwelcome = false;
  readonly #core: RouterCore;
  readonly #head: RequestHead;
  #failure: Failure | null = null;

  constructor(core: RouterCore, head: RequestHead) {
    this.#core = core;
    this.#head = head;
    this.asker = { app: null, client: '', isUpgrade: head.upgrade !== null };
    this.visit = {
      port: Number(valueOf(head.headers, WEB_PORT_HEADER)) || null,
      isSecure: valueOf(head.headers, 'x-forwarded-proto') === 'https',
      host: head.host,
    };
    const timeouts = parseRulesHeader(head.headers);
    this.#isChecked = timeouts !== null;
    // Only backstops: the near router enforces the timeouts by closing the connection, and logs the cause.
    this.idleMs = (timeouts ?? core.settings).idleMs * 2;
    this.firstByteMs = (timeouts ?? core.settings).firstByteMs * 2;
  }

  next(): Step {
    if (this.#failure !== null) return { tag: 'refuse', refusal: this.#failure };
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- any text may be looked up
    const dyno = (valueOf(this.#head.headers, DYNO_HEADER) ?? '') as DynoId;
    const { routes } = this.#core;
    const target = routes.localTarget(dyno) ?? routes.localTarget(routes.replacements.of(dyno) ?? dyno);
    if (target === null) return { tag: 'refuse', refusal: 'no-such-dyno' };
    this.#isUnwelcome = !this.#isChecked && routes.table?.guardedDynos?.includes(target.dyno) === true;
    return this.#isUnwelcome ? { tag: 'refuse', refusal: 'H99' } : { tag: 'try', target };
  }

  elsewhere(): RouteTarget | null {
    return null;
  }

  requestHead(target: RouteTarget, _connectMs: number, closes: boolean): string {
    const head = withoutMisleadingDate(this.#head, this.#core.routes.table?.misleadingDates?.[target.dyno]);
    return relayRequest(head, closes);
  }

  onFailure(_target: RouteTarget, failure: Failure): void {
    this.#failure = failure;
  }

  refusal(refusal: Refusal, keepsAlive: boolean): string | null {
    if (this.#isUnwelcome) return codeReply('H99', this.#head.method, keepsAlive);
    const failure = this.#failure ?? (refusal === 'no-such-dyno' ? refusal : null);
    return failure === null ? null : farReply(failure, keepsAlive);
  }

  onDone(): void {
    // The near router writes the log line.
  }
}
