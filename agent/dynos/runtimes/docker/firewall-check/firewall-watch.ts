import { hostname } from 'node:os';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Place } from '../../../../../src/place.ts';
import { isAway, reasonOf } from '../../../../lib/docker/engine.ts';
import { clampRules, guardBridge, guardRules } from '../networks/firewall.ts';
import { hostRoutes, smallestMtu } from '../networks/host-routes.ts';
import type { NetworkHolders } from '../networks/network-holders.ts';
import type { DockerParts } from '../parts.ts';
import { bridgeRuleIn } from '../side-effects/side-effects.ts';
import { firewallProblems, type FirewallFindings } from './firewall-problems.ts';
import { deleteOrphanRules } from './orphan-rules.ts';
import { blockedPlaces } from './probe-ports.ts';
import { RulesetReader } from './ruleset-reader.ts';
import { missingRules, type ExpectedRule, type Ruleset } from './ruleset.ts';
import type { Problem } from '../../../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../../../src/monitoring/problems/problem.ts';
import type { KeptChore } from '../../../../lib/chores/chore-types.ts';
import { oneAtATime } from '../../../../lib/waiting/one-at-a-time.ts';

const CHECK_EVERY_MS = 60_000;
/** Virtual machines have no network while their rule is missing. */
const BRIDGES_EVERY_MS = 5_000;
/** A rule that does not come back, or a long block list, is left to the usual check. */
const BRIDGE_MISSES_MAX = 3;
const QUICK_CHARS_MAX = 256 * 1024;
/** `doctor` waits 2 s for a host's problems. */
const ANSWER_MS_MAX = 1_800;
/** Of each kind. A firewall that blocks some ports of a kind usually blocks all. */
const PROBED_PORTS_MAX = 50;
const LOGGED_RULES_MAX = 10;
const QUIET_FAILURES = 5;

type Options = {
  readonly parts: DockerParts;
  readonly networkHolders: Pick<NetworkHolders, 'anySpare'>;
};

/**
 * Reads the host's firewall rules every minute, and restores Kith's if another program has removed them. After any
 * change it also tests the way from a dyno to this host, and logs what an admin must do.
 */
export class FirewallWatch {
  readonly #options: Options;
  readonly #reader: RulesetReader;
  readonly #inTurn = oneAtATime();
  readonly #bridgeWatch: KeptChore;
  #bridgeMisses = 0;
  #findings: FirewallFindings | null = null;
  /** Identifies the rules that were last found to work. */
  #goodHash = '';
  #loggedIds: readonly string[] = [];
  #waiting: Promise<void> | null = null;
  #failuresInRow = 0;
  /** The kernel did not take `clampRules`. Only `examine` tries them again. */
  #cannotClamp = false;

  constructor(options: Options) {
    const { helper, chores, sideEffects } = options.parts;
    this.#options = options;
    this.#reader = new RulesetReader(helper);
    chores.keep({
      name: 'check the firewall',
      firstMs: CHECK_EVERY_MS,
      everyMs: CHECK_EVERY_MS,
      run: () => this.#checkSoon(),
    });
    this.#bridgeWatch = chores.keep({
      name: 'look at the bridges',
      isDue: () => sideEffects.bridges.length > 0,
      keepsPace: true,
      firstMs: BRIDGES_EVERY_MS,
      everyMs: BRIDGES_EVERY_MS,
      // The usual check reports failures.
      run: () => this.#inTurn(() => this.#lookAtBridges()).catch(() => undefined),
    });
  }

  /** Checks now. A host that is too slow for that reports its previous check. */
  async examine(host: string): Promise<readonly Problem[]> {
    this.#goodHash = '';
    this.#cannotClamp = false;
    await Promise.race([this.#checkSoon(), sleep(ANSWER_MS_MAX, null, { ref: false })]);
    return this.knownProblems(host);
  }

  knownProblems(host: string): readonly Problem[] {
    const known = this.#findings === null ? [] : firewallProblems(host, this.#findings);
    if (this.#failuresInRow < QUIET_FAILURES) return known;
    return [...known, problem('firewall_not_checked', { host })];
  }

  /** Deletes what ended agents have left, without waiting for the next check. */
  tidy(): void {
    void this.#inTurn(() => this.#attempt(async () => this.#deleteOrphans(await this.#reader.read())));
  }

  async close(): Promise<void> {
    this.#reader.close();
    // A check under way may open the reader again.
    await this.#inTurn(async () => this.#reader.close());
  }

  async #lookAtBridges(): Promise<void> {
    if (this.#options.parts.closing.aborted) return;
    if (this.#failuresInRow > 0 || JSON.stringify(this.#findings).length > QUICK_CHARS_MAX) return;
    if (bridgeRuleIn(await this.#reader.read()) !== 'missing') this.#bridgeMisses = 0;
    else if (this.#bridgeMisses < BRIDGE_MISSES_MAX) {
      this.#bridgeMisses += 1;
      void this.#checkSoon();
    }
  }

  /** One check runs at a time, and at most one waits. Never rejects: failures show in `knownProblems`. */
  #checkSoon(): Promise<void> {
    this.#waiting ??= this.#inTurn(() => {
      this.#waiting = null;
      return this.#attempt(() => this.#check());
    });
    return this.#waiting;
  }

  async #attempt(work: () => Promise<void>): Promise<void> {
    const { closing, log } = this.#options.parts;
    try {
      if (!closing.aborted) await work();
      this.#failuresInRow = 0;
    } catch (err) {
      if (this.#failuresInRow === 0 && !closing.aborted) log.warn({ err }, 'could not check the firewall');
      // An absent Engine has its own alarm.
      this.#failuresInRow = isAway(err) ? 1 : this.#failuresInRow + 1;
    }
  }

  async #check(): Promise<void> {
    const { network, portGate, sideEffects } = this.#options.parts;
    const { ruleset, failure } = await this.#readAndRestore();
    await this.#deleteOrphans(ruleset);
    await sideEffects.repair(ruleset);
    this.#bridgeWatch.wake();
    const hostBridges = sideEffects.bridges;
    const unclampedMtu = this.#cannotClamp ? smallestMtu(await hostRoutes()) : Infinity;
    const hash = createHash('sha256')
      .update(JSON.stringify([ruleset, hostBridges, unclampedMtu]))
      .digest('hex');
    if (failure === null && hash === this.#goodHash) return;
    const { internal, router } = portGate.openPlaces();
    const findings = { ...network, ruleset, failure, hostBridges, unclampedMtu };
    // What the rules show is reported even if the test from a dyno fails.
    this.#findings = { ...findings, blocked: this.#findings?.blocked ?? { internal: [], router: [] } };
    const blocked = await this.#probe([internal, router].flatMap((all) => all.slice(0, PROBED_PORTS_MAX)));
    const portsOf = (places: readonly Place[]): number[] => [
      ...new Set(places.filter((place) => blocked?.includes(place)).map(({ port }) => port)),
    ];
    if (blocked !== null)
      this.#findings = { ...findings, blocked: { internal: portsOf(internal), router: portsOf(router) } };
    // A port also fails while the router restarts, so a failure is tested again.
    this.#goodHash = failure === null && blocked?.length === 0 ? hash : '';
    this.#log(firewallProblems(hostname(), this.#findings));
  }

  async #deleteOrphans(ruleset: Ruleset): Promise<void> {
    const { network, helper, log } = this.#options.parts;
    await deleteOrphanRules(ruleset, network, helper).catch((err: unknown) =>
      log.warn({ err }, 'could not delete the firewall rules of an ended agent'),
    );
  }

  async #readAndRestore(): Promise<Pick<FirewallFindings, 'ruleset' | 'failure'>> {
    const { network, portGate, groups, hostAccess, helper, log } = this.#options.parts;
    const found = await this.#read();
    const lacksClamp = (ruleset: Ruleset): boolean => missingRules(ruleset, clampRules(network)).length > 0;
    this.#cannotClamp &&= lacksClamp(found.ruleset);
    if (found.missing.length === 0 && (this.#cannotClamp || !lacksClamp(found.ruleset)))
      return { ruleset: found.ruleset, failure: null };
    try {
      await guardBridge(network, helper);
      await portGate.restore();
      await groups.restore();
      await hostAccess.restore();
    } catch (error) {
      return { ruleset: found.ruleset, failure: reasonOf(error) };
    }
    const { ruleset, missing } = await this.#read();
    this.#cannotClamp = lacksClamp(ruleset);
    if (missing.length > 0) return { ruleset, failure: `Still missing: ${missing[0]}` };
    if (found.missing.length === 0 && this.#cannotClamp) return { ruleset, failure: null };
    const some = found.missing.slice(0, LOGGED_RULES_MAX);
    log.warn({ missing: some }, 'restored firewall rules that another program had removed');
    return { ruleset, failure: null };
  }

  async #read(): Promise<{ readonly ruleset: Ruleset; readonly missing: readonly string[] }> {
    const { network, portGate, groups, hostAccess } = this.#options.parts;
    const own = (): ExpectedRule[] => [portGate, groups, hostAccess].flatMap((each) => each.expectedRules());
    const before = own();
    const ruleset = await this.#reader.read();
    // Rules that this agent changed during the read prove nothing.
    const settled = JSON.stringify(before) === JSON.stringify(own()) ? before : [];
    const missing = missingRules(ruleset, [...guardRules(network, ruleset), ...settled]);
    const isFiltered = await readFile('/proc/sys/net/bridge/bridge-nf-call-iptables', 'utf8').catch(() => '');
    return {
      ruleset,
      missing: isFiltered.trim() === '1' ? missing : [...missing, 'bridge-nf-call-iptables'],
    };
  }

  /** Null if there is no container to test from. */
  async #probe(places: readonly Place[]): Promise<readonly Place[] | null> {
    const { parts, networkHolders } = this.#options;
    if (places.length === 0) return [];
    const holder = networkHolders.anySpare();
    return holder === null ? null : await blockedPlaces(parts.engine, holder.id, places);
  }

  #log(problems: readonly Problem[]): void {
    const { log } = this.#options.parts;
    for (const { id, message, hint } of problems)
      if (!this.#loggedIds.includes(id)) log.warn({ problem: message, hint }, 'firewall problem');
    if (problems.length === 0 && this.#loggedIds.length > 0) log.info('firewall problems are gone');
    this.#loggedIds = problems.map(({ id }) => id);
  }
}
