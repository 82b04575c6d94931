import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { PortReport } from '../../../src/interfaces/router.ts';
import {
  isState,
  type AgentMessage,
  type ListenOptions,
  type RouterMessage,
  type StateMessage,
} from './control/control.ts';
import { AppListeners } from './clients/app-listeners.ts';
import { endStreams } from './dynos/end-streams.ts';
import { createCore, settingsOf } from './create-core.ts';
import { Ending, EXIT_AFTER_MS } from './control/ending.ts';
import { RouterState } from './control/router-state.ts';
import { ControlServer } from './control/control-server.ts';
import { createFarServer } from './links/far-server.ts';
import { LogBuffer } from './logs/log-buffer.ts';
import { LogWriter } from './logs/log-writer.ts';
import { createNearServer } from './clients/near-server.ts';
import { PeerTls } from './links/peer-tls.ts';
import { PortListeners } from './ports/port-listeners.ts';
import { PublishedPorts } from './ports/published/published-ports.ts';
import { RequestCounters } from './logs/request-counters.ts';
import { Roster } from './io/roster.ts';
import type { Connection, RouterCore } from './router-core.ts';
import type { RouterSettings } from './settings.ts';
import { ROUTER_BUILD } from './router-build.ts';
import { startSuccessor, type NamedListener, type Predecessor } from './control/succession.ts';
import { BACKLOG, listenAll, portsOf, type Servers } from './io/listen.ts';
import type { PrimaryLink } from './workers/primary-link.ts';
import { Workers } from './workers/workers.ts';
import { staysBlocked, watchAgent } from './control/agent-watch.ts';
import { Stops } from './stops/stops.ts';
import { ROUTER_CAPABILITIES } from '../../../src/previous-release.ts';

/** Connects this process to the agent and to the other router processes, and owns its listeners. */
export class RouterProcess {
  readonly ending: Ending;
  readonly #options: ListenOptions;
  readonly #settings: RouterSettings;
  readonly #control: ControlServer;
  readonly #backlog: LogBuffer;
  readonly #logs: LogWriter;
  readonly #requests = new RequestCounters();
  readonly #connections = new Roster<Connection>('connectionSlot');
  #hasFailed = false;
  #agentWatch: NodeJS.Timeout | undefined;
  #state: RouterState | null = null;
  #servers: readonly NamedListener[] = [];
  #apps: AppListeners | null = null;
  readonly #predecessor: Predecessor | null;
  /** Null unless this process is a worker. */
  readonly #primary: PrimaryLink | null;
  readonly #processes: number;
  readonly #workers = new Workers();
  #hasSuccessor = false;
  #agentPid: number | null = null;
  #stops: Stops | null = null;
  #ports: PortListeners | null = null;
  #published: PublishedPorts | null = null;

  constructor(options: ListenOptions, predecessor: Predecessor | null, primary: PrimaryLink | null) {
    this.#primary = primary;
    this.#processes = options.processes ?? 1;
    this.#predecessor = predecessor;
    this.#options = options;
    this.#settings = settingsOf(options);
    this.#backlog = new LogBuffer(this.#settings.logLinesMax, (batch) =>
      this.#control.send({ t: 'logs', ...batch }),
    );
    this.#logs = new LogWriter((batch) => this.#sendLogs(batch));
    this.#control = new ControlServer(
      (message) => this.#onMessage(message),
      () => this.#onAgent(),
      primary,
    );
    this.ending = new Ending({
      predecessor,
      workers: this.#workers,
      connections: this.#connections,
      stopAccepting: () => this.#stopAccepting(),
      beforeExit: () => {
        this.#logs.flush();
        this.#backlog.flush();
        this.#control.close();
      },
    });
  }

  /** @param dir the peer's data directory, which holds its key and the router's certificate */
  async open(dir: string, socketPath: string): Promise<void> {
    // Open the control socket first, so that later failures can be reported to the agent.
    if (this.#predecessor === null && this.#primary === null) await this.#control.listen(socketPath);
    const tls = new PeerTls(dir);
    const core = createCore({
      dir,
      tls,
      settings: this.#settings,
      requests: this.#requests,
      logs: this.#logs,
      tell: (message) => this.#control.send(message),
    });
    this.#state = new RouterState(core, tls);
    const near = createNearServer(core, core.clientTls, this.#connections);
    const secure = createNearServer(core, core.clientTls, this.#connections);
    this.#stops = new Stops({
      dir,
      table: () => core.routes.table,
      tellAgent: (order) => this.#control.send({ t: 'stop-order', order }),
      isAgentBlocked: async () => this.#agentPid !== null && (await staysBlocked(this.#agentPid)),
      close: () => this.#closeToVisitors(),
    });
    const far = createFarServer(
      core,
      tls,
      this.#connections,
      () => this.#hasSuccessor || this.#predecessor?.isRunning === true,
      this.#stops,
    );
    const servers = { near, secure, far };
    this.#servers = [['far', far]];
    const apps = (this.#apps = new AppListeners({
      own: servers,
      create: () => createNearServer(core, core.clientTls, this.#connections),
      onOpen: (name, server) => this.#workers.share(name, server),
      onReport: (report) => this.#control.send({ t: 'web-ports', ...report }),
    }));
    if (this.#primary !== null)
      return this.#primary.open(apps, core.spread, (message) => this.#onMessage(message));
    const ports = new PortListeners(core, this.#connections, (report) => this.#tellPorts(report));
    const published = new PublishedPorts(core, this.#connections, this.#options.host, () =>
      this.#tellPublished(),
    );
    if (this.#predecessor === null) await listenAll(servers, this.#options);
    else await this.#inherit(this.#predecessor, servers, ports, published);
    await this.#startWorkers(apps, core);
    if (this.#predecessor !== null) {
      await this.#control.takeOver(socketPath);
      this.#predecessor.send({ t: 'serving' });
    }
    // Set last, so that an inherited table does not open ports whose sockets are still to arrive.
    this.#ports = ports;
    this.#published = published;
    const own = portsOf(servers, this.#options);
    this.#control.greet({
      t: 'hello',
      pid: process.pid,
      build: ROUTER_BUILD,
      processes: this.#processes,
      ...ROUTER_CAPABILITIES,
      ...own,
    });
    apps.lead({ host: this.#options.host, near: own.httpPort, secure: own.httpsPort });
  }

  /** Reports a startup failure to the agent and exits. */
  async fail(error: unknown): Promise<void> {
    const message = messageOf(error);
    const hint = error instanceof PlatformError ? (error.hint ?? '') : '';
    this.#hasFailed = true;
    this.#control.greet({ t: 'failed', message, hint });
    // The agent may not have connected yet. `#onAgent` exits sooner once it does.
    await new Promise((resolve) => setTimeout(resolve, FAILURE_TOLD_MS));
    process.exit(1);
  }

  #stopAccepting(): void {
    if (this.#state !== null) this.#state.core.isClosing = true;
    for (const [, server] of this.#servers) server.close();
    this.#apps?.close();
    this.#ports?.close();
    this.#published?.close();
  }

  async #inherit(
    predecessor: Predecessor,
    servers: Servers,
    ports: PortListeners,
    published: PublishedPorts,
  ): Promise<void> {
    await predecessor.inherit({
      onState: (message) => this.#onMessage(message),
      onListener: (name, server) => {
        if (typeof name === 'string') servers[name].listen(server, BACKLOG);
        else if (name.isForApps === true) this.#apps?.adopt(Number(name.number), server);
        else ports.adopt(name, server);
      },
      onPublished: (name, socket) => {
        if (!ports.openSockets.adopt(name, socket)) published.adopt(name, socket);
      },
      onMessage: (message) => this.#relay(message),
    });
  }

  #startWorkers(apps: AppListeners, { requests, spread, settings }: RouterCore): Promise<void> {
    return this.#workers.start(this.#processes - 1, {
      state: () => this.#state?.messages ?? [],
      listeners: () => apps.listening,
      requests,
      spread,
      settings,
      onMessage: (message) => this.#relay(message),
      onLogs: (batch) => this.#sendLogs(batch),
    });
  }

  #sendLogs(batch: Buffer): void {
    if (!this.#backlog.isEmpty || !this.#control.sendPacked(batch)) this.#backlog.pushPacked(batch);
  }

  /** Passes on a message from the predecessor or a worker. */
  #relay(message: RouterMessage): void {
    if (message.t === 'logs') this.#backlog.pushBatch(message);
    else this.#control.send(message);
  }

  async #replace(node: string, args: readonly string[]): Promise<void> {
    if (this.#hasSuccessor) return;
    this.#hasSuccessor = true;
    try {
      const successor = await startSuccessor(node, args, {
        state: () => this.#state?.messages ?? [],
        listeners: () =>
          [...this.#appListeners(), ...this.#servers, ...(this.#ports?.listeners ?? [])].filter(
            ([, server]) => server.listening,
          ),
        published: () => [...(this.#published?.sockets ?? []), ...(this.#ports?.openSockets.sockets ?? [])],
        onMessage: (message) => this.#onMessage(message),
      });
      this.#control.relayThrough(successor);
      successor.once('exit', () => this.ending.onSuccessorExit());
      this.ending.retire();
    } catch (error) {
      this.#hasSuccessor = false;
      console.error(error);
    }
    this.#control.hangUp();
  }

  #appListeners(): readonly NamedListener[] {
    return (this.#apps?.listening ?? []).map(([name, server]) => [
      typeof name === 'string' ? name : { host: '', number: name, isForApps: true },
      server,
    ]);
  }

  #drain(message: Extract<AgentMessage, { t: 'drain' }>): void {
    this.#state?.core.pools.of(message.dyno).close();
    const isUrgent = message.isUrgent === true;
    const here = (): void => {
      if (isUrgent && this.#state !== null) endStreams(this.#state.core, message.dyno);
      this.#state?.core.routes.whenDrained(message.dyno, () =>
        this.#control.send({ t: 'drained', n: message.n }),
      );
    };
    void this.#workers.drain(message.dyno, isUrgent).then(() => {
      if (this.#predecessor === null) here();
      else this.#predecessor.whenDrained(message, here);
    });
  }

  #onAgent(): void {
    if (this.#hasFailed) setTimeout(() => process.exit(1), EXIT_AFTER_MS);
    else {
      for (const order of this.#stops?.orders.values() ?? []) this.#control.send({ t: 'stop-order', order });
      this.#logs.flush();
      this.#backlog.flush();
      if (this.#ports !== null) this.#tellPorts(this.#ports.report);
      this.#tellPublished();
      if (this.#apps !== null) this.#control.send({ t: 'web-ports', ...this.#apps.report });
    }
  }

  #onAgentBlocked(): void {
    const table = this.#state?.core.routes.table;
    // On a single host, the routes stay true and clients have nowhere else to go.
    if ((table?.members ?? []).every((peer) => peer === table?.self)) return;
    clearInterval(this.#agentWatch);
    // The exit itself may wait for the disk.
    this.#connections.each((connection) => connection.destroy());
    this.ending.shutdown(0);
  }

  /** Does what the agent of a removed host would ask for. The network helper then drops the floating addresses. */
  #closeToVisitors(): void {
    const last = [...(this.#state?.messages ?? [])].find((message) => message.t === 'table');
    if (last !== undefined && last.table.isClosed !== true)
      this.#onState({ ...last, table: { ...last.table, isClosed: true } });
  }

  #tellPorts(report: PortReport): void {
    this.#control.send({ t: 'ports', ...report });
  }

  #tellPublished(): void {
    if (this.#published !== null) this.#control.send({ t: 'published', report: this.#published.report });
  }

  #onState(message: StateMessage): void {
    this.#predecessor?.sendState(message);
    const delivered = this.#workers.deliver(message);
    this.#state?.apply(message);
    if (message.t !== 'table') return;
    this.#ports?.follow(message.table);
    this.#apps?.follow(message.table);
    if (this.#primary === null) this.#stops?.watchRivals();
    // If both want a port, apps keep it.
    this.#published?.follow(this.#state?.core.routes.table ?? message.table);
    // A browser would otherwise keep asking this host on its open connection.
    if (message.table.isClosed === true) this.#connections.each((connection) => connection.destroy());
    void delivered.then(() => this.#control.send({ t: 'served', n: message.n }));
  }

  #onMessage(message: AgentMessage): void {
    if (isState(message)) return this.#onState(message);
    switch (message.t) {
      case 'count':
        void this.#workers
          .deliver(message)
          .then(() => this.#control.send({ t: 'counts', counts: this.#requests.read() }));
        return;
      case 'watch':
        this.#agentPid = message.pid;
        clearInterval(this.#agentWatch);
        this.#agentWatch = watchAgent(message.pid, () => this.#onAgentBlocked());
        return;
      case 'end-order':
        this.#stops?.orders.delete(message.id);
        return;
      case 'pack-logs':
        this.#control.takesPacked = true;
        return;
      case 'drain':
        this.#drain(message);
        return;
      case 'replace':
        void this.#replace(message.node, message.args);
        return;
      case 'retire':
        this.ending.retire();
        return;
      case 'shutdown':
        this.ending.shutdown(message.graceMs);
    }
  }
}

/** How long a router that failed to start waits for an agent to collect the error. */
const FAILURE_TOLD_MS = 3_000;
