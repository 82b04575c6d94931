import type { AppId } from '../../../../src/ids.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import type { Loads } from '../requests/loads.ts';

const REPORT_EVERY_MS = 1_000;

/** The parts of the router that know what is open or waiting. */
type Traffic = {
  readonly routes: { readonly loads: Loads; heldCount(app: AppId): number };
  readonly ports: { appsInUse(): ReadonlySet<AppId> };
};

/**
 * Tells the agent which of the apps that may sleep are in use. The first request is reported at once, because it may
 * have to wake the app. Open and held requests are reported every second, which also repairs a lost report.
 * No timer runs while none of these apps is in use.
 */
export class Activity {
  #sleepers: readonly AppId[] = [];
  #unreported = new Set<string>();
  #isLookDue = false;
  #core: Traffic | null = null;
  #report: (apps: readonly AppId[]) => void = () => {};

  start(core: Traffic, report: (apps: readonly AppId[]) => void): void {
    this.#core = core;
    this.#report = report;
  }

  follow({ sleepers = [] }: RouteTable): void {
    this.#sleepers = sleepers;
    this.#unreported = new Set(sleepers);
    this.lookSoon();
  }

  /** Runs for every request. Ignores any text that is not the id of an app that may sleep. */
  note(app: string): void {
    if (this.#unreported.size === 0 || !this.#unreported.delete(app)) return;
    this.#report([app as AppId]);
    this.lookSoon();
  }

  /** Call when a connection opens whose app is not known. */
  lookSoon(): void {
    if (this.#isLookDue || this.#sleepers.length === 0) return;
    this.#isLookDue = true;
    setTimeout(() => this.#reportOpen(), REPORT_EVERY_MS).unref();
  }

  #reportOpen(): void {
    this.#isLookDue = false;
    if (this.#core === null) return;
    const { routes, ports } = this.#core;
    const connected = ports.appsInUse();
    const open = this.#sleepers.filter(
      (app) => routes.loads.ofApp(app) > 0 || routes.heldCount(app) > 0 || connected.has(app),
    );
    this.#unreported = new Set(this.#sleepers).difference(new Set(open));
    if (open.length === 0) return;
    this.#report(open);
    this.lookSoon();
  }
}
