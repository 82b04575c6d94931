import type { AppId, DynoId } from '../../../../../src/ids.ts';
import type {
  GroupLinks,
  GroupNetwork,
  GroupWatcher,
  NetworkedDyno,
} from '../../../../../src/interfaces/group-network.ts';
import { oneAtATime } from '../../../../lib/waiting/one-at-a-time.ts';
import type { ExpectedRule } from '../firewall-check/ruleset.ts';
import { expectedGroupRules, groupRules, setGroupRules } from './group-rules.ts';
import type { HostHelper } from '../host-script.ts';
import type { HostsFile, HostsFiles, NamedDyno } from './hosts-files.ts';
import { LABEL } from '../labels.ts';
import type { ListedDyno, NetworkHolder } from './network-holders.ts';
import type { DynoNetwork } from './network.ts';
import { NAME_SERVER } from '../../../../../src/network/routing/ports/open-services.ts';
import type { OpenLookups } from '../../../../../src/network/routing/table.ts';
import type { FlowLookups } from './flow-lookups.ts';
import { upstreamServers } from './name-servers.ts';

type LocalDyno = NetworkedDyno & { readonly ipv6: string | undefined };

/** Gives containers their service names and the names of apps. A dyno is known by its address, so it must leave before that is reused. */
export class DockerGroups implements GroupNetwork {
  readonly #network: DynoNetwork;
  readonly #helper: HostHelper;
  readonly #files: HostsFiles;
  readonly #flows: FlowLookups;
  readonly #dynos = new Map<string, LocalDyno>();
  #watcher: GroupWatcher | null = null;
  #wanted: readonly GroupLinks[] | null = null;
  /** Identifies the rules in the firewall. Null if they are unknown. */
  #applied: string | null;
  #relayRules: readonly string[] = [];
  #forwardsAll = false;
  readonly #inTurn = oneAtATime();

  constructor(network: DynoNetwork, helper: HostHelper, files: HostsFiles, flows: FlowLookups) {
    this.#network = network;
    this.#helper = helper;
    this.#files = files;
    this.#flows = flows;
    // Files are written before rules and removed after them, so a peer without files has no rules.
    this.#applied = files.isEmpty ? '' : null;
  }

  dynos(): readonly NetworkedDyno[] {
    return [...this.#dynos.values()];
  }

  lookups(): OpenLookups {
    const { onHost, reachable } = upstreamServers();
    const host = onHost ?? (this.#forwardsAll ? (reachable[0] ?? null) : null);
    return { flowLookups: this.#flows.path, nameServer: host === null ? null : { host, port: 53 } };
  }

  /**
   * Serves containers that started with other name servers than the host has now.
   * @param relayRules see `NameRelay`
   * @param forwardsAll whether the router also forwards to a name server that dynos can reach
   */
  passQueries(relayRules: readonly string[], forwardsAll: boolean): Promise<void> {
    this.#relayRules = relayRules;
    this.#forwardsAll = forwardsAll;
    this.#watcher?.refresh();
    return this.#inTurn(() => this.#apply());
  }

  /** The servers that Docker's DNS must ask for a dyno of this app. Undefined for the usual ones. */
  nameServersFor(app: AppId): readonly string[] | undefined {
    return this.#watcher?.isOpen(app) === true ? [NAME_SERVER, ...upstreamServers().reachable] : undefined;
  }

  watch(watcher: GroupWatcher): void {
    this.#watcher = watcher;
  }

  /** Adds the dynos of the previous agent. */
  adopt(running: readonly ListedDyno[]): void {
    for (const { Labels, holder } of running) {
      if (holder?.hosts[0] === undefined) continue;
      const dyno = Labels[LABEL.dyno] as DynoId;
      this.#dynos.set(dyno, localDynoOf({ dyno, app: Labels[LABEL.app] as AppId }, holder));
    }
  }

  /** Adds a dyno that is about to start. Root may edit its hosts file, unless that must follow a group. A guest gets none. */
  async enter(entering: LocalDyno, isRoot: boolean): Promise<HostsFile | null> {
    if (entering.isGuest === true) {
      if (entering.host !== '') this.#dynos.set(entering.dyno, entering);
      return null;
    }
    for (const { dyno, host } of this.#dynos.values()) if (host === entering.host) this.leave(dyno);
    this.#dynos.set(entering.dyno, entering);
    await this.#watcher?.admit(entering);
    return await this.#inTurn(async () => {
      const named = this.#wanted?.flatMap(({ dynos }) => dynos).find(({ dyno }) => dyno === entering.dyno);
      const plain = withoutGroup(entering);
      if (isRoot && named === undefined) return await this.#files.writeEditable(plain);
      await this.#files.write(named ?? plain);
      return this.#files.fileOf(entering.dyno);
    });
  }

  leave(dyno: string): void {
    if (this.#dynos.delete(dyno)) this.#watcher?.refresh();
  }

  link(groups: readonly GroupLinks[]): Promise<void> {
    this.#wanted = groups;
    return this.#inTurn(() => this.#apply());
  }

  /** Makes `names` resolve to `address` in every dyno. */
  nameApps(names: readonly string[], address: string): Promise<void> {
    this.#files.setAppNames(names, address);
    return this.#inTurn(() => this.#apply());
  }

  /** Empty while a change is under way. */
  expectedRules(): readonly ExpectedRule[] {
    const hasRules = this.#applied?.includes('DNAT') === true;
    return hasRules ? expectedGroupRules(this.#network.bridge, this.#helper.peer) : [];
  }

  /** Writes the rules again, after the host may have lost them. */
  restore(): Promise<void> {
    return this.#inTurn(() => {
      if (this.#applied !== '') this.#applied = null;
      return this.#apply();
    });
  }

  /** Removes all rules and files. */
  clear(): Promise<void> {
    this.#dynos.clear();
    this.#relayRules = [];
    return this.link([]);
  }

  async #apply(): Promise<void> {
    const groups = this.#wanted;
    if (groups === null) return;
    if (groups.some(({ forwards }) => forwards.some(({ isUdp }) => isUdp))) await this.#flows.listen();
    const named = groups.flatMap(({ dynos }) => dynos);
    for (const dyno of named) await this.#files.write(dyno);
    const inGroups = new Set<string>(named.map(({ dyno }) => dyno));
    for (const other of this.#dynos.values())
      if (!inGroups.has(other.dyno) && this.#files.has(other.dyno))
        await this.#files.write(withoutGroup(other));
    const rules = [
      ...groups.flatMap((group) => groupRules(group, this.#network.gateway)),
      ...this.#relayRules,
    ];
    const mark = groups.length + rules.length === 0 ? '' : JSON.stringify(rules);
    if (mark !== this.#applied) {
      this.#applied = null;
      await setGroupRules(this.#network.bridge, rules, this.#helper);
      this.#applied = mark;
    }
    await this.#files.removeOthers((id) => this.#dynos.has(id) || inGroups.has(id));
  }
}

export function localDynoOf(
  { dyno, app }: Pick<NetworkedDyno, 'dyno' | 'app'>,
  holder: NetworkHolder,
): LocalDyno {
  const { id: _id, linkLocal: _linkLocal, hosts, ...traits } = holder;
  return { dyno, app, host: hosts[0] ?? '', ipv6: hosts[1], ...traits };
}

/** The hostname has both addresses, as in Docker's own file. Docker's DNS would answer with those of all dynos. */
function withoutGroup({ ipv6, ...dyno }: LocalDyno): NamedDyno {
  return { ...dyno, names: ipv6 === undefined ? [] : [{ name: 'dyno', address: ipv6 }] };
}
