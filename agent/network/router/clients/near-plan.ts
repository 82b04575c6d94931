import type { AppId } from '../../../../src/ids.ts';
import { shareOf } from '../../../../src/network/routing/client-of.ts';
import type { ClientStory } from '../../../../src/network/routing/client-story.ts';
import { CODES, type HCode } from '../../../../src/lib/reports/router-codes.ts';
import { decide, NO_DYNOS, type Decision, type RouterView } from '../../../../src/network/routing/decide.ts';
import { routerLogLine } from '../../../../src/lib/reports/router-log-line.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { forwardRequest, requestIdOf } from '../../../../src/network/routing/http1/rewrite.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import { eventDate, eventTime } from '../io/event-time.ts';
import { CODE_OF_FAILURE, codeOfRefusal, type Failure } from '../requests/failures.ts';
import type { HeadStart } from './head-start.ts';
import { learn } from '../requests/learn.ts';
import type { Asker } from '../requests/loads.ts';
import type { Outcome, Plan, Refusal, Step } from '../requests/plan.ts';
import { codeReply, noSuchAppReply, redirectReply } from './reply.ts';
import { newRequestId } from './request-id.ts';
import type { RouterCore } from '../router-core.ts';
import { queueOf } from '../routes.ts';
import { RequestPolicy } from '../../../../src/network/routing/request-policy.ts';
import { customPageFor } from '../../../../src/network/routing/custom-pages.ts';
import { IDEMPOTENT } from '../../../../src/network/routing/reuse.ts';
import type { Visit } from '../../../../src/network/routing/entrance.ts';
import { portOfHost } from '../../../../src/network/routing/match-hostname.ts';
import { withAppTags } from '../../../../src/network/routing/compression/entity-tags.ts';
import { withPlainDestination } from '../../../../src/network/routing/dav-destination.ts';
import { withoutMisleadingDate } from '../../../../src/network/routing/http1/misleading-date.ts';

/** What the gate adds to a request. `isAuthCheck` marks its own request to an auth server. */
type Passage = { readonly cookies?: readonly string[]; readonly isAuthCheck?: true };

/** Plan for a client's request. Picks any dyno of the app, local or remote, and another one after a failure. */
export class NearPlan implements Plan {
  readonly isRelay = false;
  readonly asker: Asker;
  readonly visit: Visit;
  readonly firstByteMs: number;
  readonly idleMs: number;
  readonly policy: RequestPolicy | null;
  readonly compresses: boolean;
  readonly #core: RouterCore;
  readonly #client: ClientStory;
  readonly #tlsVersion: string | null;
  /** The request as the app gets it. */
  #head: RequestHead;
  readonly #app: AppId;
  readonly #view: RouterView;
  readonly #startMs: number;
  readonly #startMono: number;
  readonly #requestId: string;
  #avoid = NO_DYNOS;
  /** How many times a dyno was chosen, regardless of the outcome. */
  #tries = 0;
  /** Failed attempts that count against `attemptsMax`: refused, timed out or never delivered. */
  #attempts = 0;
  /** How many times the request was sent and so may have reached a dyno. */
  #sent = 0;
  #lastCode: HCode | null = null;

  /** @param tlsVersion TLS version of the client's connection, or null for plain HTTP */
  constructor(
    core: RouterCore,
    client: ClientStory,
    tlsVersion: string | null,
    head: RequestHead,
    app: AppId,
    start: HeadStart | null = null,
    passage: Passage | null = null,
  ) {
    this.#startMs = start?.startMs ?? eventDate();
    this.#startMono = start?.sentAt ?? eventTime();
    if (start !== null) this.#tries = this.#sent = 1;
    this.#core = core;
    this.#client = client;
    this.#tlsVersion = tlsVersion;
    this.compresses = core.routes.table?.apps[app]?.compresses === true;
    this.#head = this.compresses ? withAppTags(head) : head;
    this.#app = app;
    const isUpgrade = head.upgrade !== null;
    this.asker = { app, client: client.client, isUpgrade };
    this.#view = isUpgrade ? core.routes.upgradeView : core.routes.view;
    this.#requestId = start?.requestId ?? requestIdOf(head, newRequestId);
    const policy = start !== null ? start.policy : core.routes.table?.apps[app]?.policy;
    const { table } = core.routes;
    const mayNamePort = policy?.ports !== undefined && table !== null && passage?.isAuthCheck !== true;
    const port = mayNamePort ? portOfHost(table, head.host, app) : null;
    this.visit = { port, isSecure: client.protocol === 'https', host: head.host };
    this.firstByteMs = policy?.timeoutMs ?? core.settings.firstByteMs;
    this.idleMs = policy?.idleMs ?? core.settings.idleMs;
    // The browser must not get the auth app's redirect, cookie or headers as if they were another app's.
    const own =
      policy && passage?.isAuthCheck
        ? { ...policy, redirect: null, hsts: null, hasAffinity: false, headers: [] }
        : policy;
    this.policy =
      own === undefined ? null : new RequestPolicy(own, head, client, this.#startMs, newRequestId);
    if (this.policy !== null && passage?.cookies !== undefined) this.policy.cookies = passage.cookies;
  }

  get mayRepeat(): boolean {
    const { closedMax, attemptsMax } = this.#core.settings;
    return IDEMPOTENT.has(this.#head.method) && this.#avoid.size < closedMax && this.#sent < attemptsMax;
  }

  next(isOverdue: boolean): Step {
    if (this.policy?.redirect) return { tag: 'refuse', refusal: 'redirect' };
    const { routes, settings } = this.#core;
    const decision = this.#decide(isOverdue, this.#view);
    if (decision === null) return { tag: 'refuse', refusal: 'no-such-app' };
    if (decision.tag === 'fail') return { tag: 'refuse', refusal: decision.code };
    if (decision.tag === 'try') {
      this.#tries += 1;
      if (this.#tries > settings.triesMax) return { tag: 'refuse', refusal: this.#lastCode ?? 'H99' };
      const isAppFull = routes.loads.ofApp(this.#app) >= shareOf(settings.clientConnectionsMax);
      return isAppFull ? { tag: 'refuse', refusal: 'H11' } : decision;
    }
    const { client } = this.asker;
    const until = decision.tag === 'hold' ? this.#app : queueOf(this.#app, client);
    if (!routes.mayHold(until, client, settings.heldPerAppMax)) return { tag: 'refuse', refusal: 'H11' };
    const coming = routes.table?.apps[this.#app]?.coming;
    if (coming !== undefined) this.#core.links.dialAhead(coming);
    return { tag: 'hold', until };
  }

  elsewhere({ peer }: RouteTarget): RouteTarget | null {
    const view = this.#view;
    const isEjected = (each: RouteTarget): boolean => each.peer === peer || view.isEjected(each);
    const decision = this.#decide(false, { ...view, isEjected });
    return decision?.tag === 'try' ? decision.target : null;
  }

  /** Returns null if the app no longer exists. */
  #decide(isOverdue: boolean, view: RouterView): Decision | null {
    const { routes, settings } = this.#core;
    const app = routes.table?.apps[this.#app];
    if (app === undefined) return null;
    const progress = {
      attempts: this.#attempts,
      attemptsMax: settings.attemptsMax,
      avoid: this.#avoid,
      lastCode: this.#lastCode,
      ofClient: routes.loads.ofClient(this.asker),
      isOverdue,
      policy: this.policy,
    };
    const decision = decide(app, view, progress, routes.draws.current);
    routes.draws.renew();
    return decision;
  }

  requestHead(target: RouteTarget, connectMs: number, closes: boolean): string {
    this.#sent += 1;
    const head = withoutMisleadingDate(this.#head, this.#core.routes.table?.misleadingDates?.[target.dyno]);
    return forwardRequest(head, {
      client: this.#client,
      requestId: this.#requestId,
      startMs: this.#startMs,
      connectMs,
      routeMs: eventTime() - this.#startMono,
      close: closes && target.local,
      via: target.local ? null : target.dyno,
      timeouts: this.policy === null ? null : this,
      port: this.visit.port,
      compresses: this.compresses,
    });
  }

  rephrase(status: number): boolean {
    const head = withPlainDestination(this.#head, this.#client, status);
    if (head !== null) this.#head = head;
    return head !== null;
  }

  onFailure(target: RouteTarget, failure: Failure, isReused: boolean): void {
    this.#lastCode = CODE_OF_FAILURE[failure];
    if (failure === 'refused' || failure === 'timeout' || failure === 'peer-missed') this.#attempts += 1;
    if (failure === 'closed') this.#avoid = new Set([...this.#avoid, target.dyno]);
    learn(this.#core, target, failure, isReused);
  }

  refusal(refusal: Refusal, keepsAlive: boolean): string {
    const { method } = this.#head;
    if (this.policy?.redirect) return redirectReply(this.policy.redirect, method, keepsAlive);
    if (refusal === 'no-such-app' || refusal === 'redirect') return noSuchAppReply(method, keepsAlive);
    const code = codeOfRefusal(refusal);
    const reply = codeReply(
      code,
      method,
      keepsAlive,
      customPageFor(this.#core.routes.pages[this.#app], code),
    );
    return this.policy?.amend(reply) ?? reply;
  }

  onDone(outcome: Outcome): void {
    const { code, target, connectMs, serviceMs, bytes, status } = outcome;
    const head = this.#head;
    const shownStatus = code === null ? (status ?? this.policy?.redirect?.status ?? 0) : CODES[code].status;
    // A WebSocket's lifetime is not a response time, and its idle timeout is not a failed request.
    if (status === 101) this.#core.requests.count(this.#app, status, null);
    else this.#core.requests.count(this.#app, shownStatus, eventTime() - this.#startMono);
    const text = routerLogLine({
      code,
      method: head.method,
      path: head.target,
      host: head.host,
      requestId: this.#requestId,
      fwd: this.#client.forwardedFor,
      dyno: target?.name ?? null,
      connectMs,
      serviceMs,
      wasUploading: code === 'H27' && outcome.isUploading,
      queuedMs: outcome.queuedMs,
      status: shownStatus,
      bytes,
      protocol: this.#client.protocol,
      tlsVersion: this.#tlsVersion,
    });
    this.#core.logs.write(this.#app, eventDate(), text);
  }
}
