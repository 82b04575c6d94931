import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, expect, test } from 'vitest';
import { startChromium } from '../../scripts/lib/chromium.ts';
import { audit } from '../cluster/browser.ts';
import { Cluster, WAIT_MS } from '../cluster/cluster.ts';
import type { Peer } from '../cluster/peer.ts';

/** Values by label: a text, an option's value or label, or the state of a checkbox. */
type Fields = Readonly<Record<string, string | boolean>>;

let sharedCluster: Cluster | null = null;
const oneHost = (): Cluster => (sharedCluster ??= new Cluster(1));

/** Each starts at its first use, and serves all files of a worker. */
const shared = test
  // oxlint-disable-next-line no-empty-pattern
  .extend('chromium', { scope: 'worker' }, async ({}, { onCleanup }) => {
    const browser = await startChromium();
    onCleanup(() => browser.close());
    return browser;
  })
  // oxlint-disable-next-line no-empty-pattern
  .extend('host', { scope: 'worker' }, async ({}, { onCleanup }) => {
    onCleanup(() => oneHost()[Symbol.dispose]());
    await oneHost().start();
    return oneHost().peer('ash');
  });

/**
 * Gives the tests of a file one tab, signed in as an admin. Call it at the top level.
 * @param cluster by default a single host that other files use too, so change nothing there but your own apps and users
 */
export function useDashboard(cluster: Cluster = oneHost()): Dashboard {
  const dashboard = new Dashboard(cluster);
  if (cluster === sharedCluster) {
    // The tests' receivers and servers listen on loopback.
    const body = JSON.stringify({ network: '127.0.0.1', allowed: true });
    shared.beforeAll(({ host }) => host.call('/kith/networks', { method: 'PUT', body }));
  }
  shared.beforeAll(({ chromium }) => dashboard.open(chromium));
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') {
      if (cluster === sharedCluster) cluster.reportFailure(task.name);
      process.stderr.write(`\n--- The page\n${await dashboard.page.locator('body').innerText()}\n`);
    }
    expect(dashboard.faults.splice(0)).toEqual([]);
  });
  afterAll(() => dashboard.page.context().close());
  return dashboard;
}

export class Dashboard {
  readonly cluster: Cluster;
  readonly ash: Peer;
  /** The host that the tab talks to. */
  #host: Peer;
  /** Errors of scripts, violations of the content security policy, and requests that leave the cluster. */
  readonly faults: string[] = [];
  #page: Page | null = null;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.ash = cluster.peer('ash');
    this.#host = this.ash;
  }

  get page(): Page {
    if (this.#page === null) throw new Error('The tab is not open yet');
    return this.#page;
  }

  async open(browser: Browser): Promise<void> {
    const page = await (await browser.newContext()).newPage();
    this.#page = page;
    page.setDefaultTimeout(WAIT_MS);
    page.on('pageerror', ({ message }) => this.faults.push(message));
    page.on('console', (message) => {
      if (/Content Security Policy|Trusted/.test(message.text())) this.faults.push(message.text());
    });
    page.on('request', (request) => {
      const { origin } = new URL(request.url().replace('//localhost:', '//127.0.0.1:'));
      if (!this.cluster.peers.some(({ api }) => api === origin)) this.faults.push(request.url());
    });
    // A bundle that fails would otherwise show only as a timeout.
    if (!(await fetch(`${this.ash.api}/dashboard/main.js`, { method: 'HEAD' })).ok)
      throw new Error(`Cannot bundle the dashboard:\n${this.ash.logTail()}`);
    await this.signIn(this.ash.token);
  }

  /** Replaces the tab's token, and stays on the same page. */
  async signIn(token: string): Promise<void> {
    if (!this.page.url().startsWith(this.#host.api)) await this.go('');
    await this.page.evaluate(`sessionStorage.setItem('kith-token', ${JSON.stringify(token)})`);
    await this.page.reload();
    await this.sees('live', 'header');
  }

  /** Continues on another host, as its admin. */
  async moveTo(host: Peer): Promise<void> {
    this.#host = host;
    await this.signIn(host.token);
  }

  /** Chromium aborts its requests whenever a container starts or stops, so Node sends them instead. Streams stay out. */
  async outlastNetworkChanges(): Promise<void> {
    await this.page.route(
      ({ pathname }) => !/log-?(?:stream|session)|\/logs/.test(pathname),
      async (route) => {
        // The page shows a failed request itself, and it may have closed meanwhile.
        await route
          .fetch({ maxRetries: 2, timeout: 0 })
          .then(
            (response) => route.fulfill({ response }),
            () => route.abort(),
          )
          .catch(() => undefined);
      },
    );
  }

  async go(route: string): Promise<void> {
    await this.page.goto(`${this.#host.api}/#/${route}`);
  }

  button(name: string): Locator {
    return this.page.getByRole('button', { name, exact: true });
  }

  sees(text: string | RegExp, within = 'main'): Promise<void> {
    return this.page.locator(within, { hasText: text }).first().waitFor();
  }

  /** Waits for a problem with this text, and opens the line of problems if it is there. */
  async seesProblem(text: string): Promise<void> {
    const problem = this.page.locator('.problems .notice', { hasText: text });
    const line = this.page.locator('.problems > details:not([open]) > summary');
    await problem.or(line).first().waitFor();
    if (await line.isVisible()) await line.click();
    await problem.first().waitFor();
  }

  /** Unfolds "More options" where a field needs it. */
  async fillIn(fields: Fields): Promise<void> {
    for (const [label, value] of Object.entries(fields)) {
      const field = this.page
        .getByLabel(label, { exact: true })
        .and(this.page.locator('input, select, textarea'));
      await field.waitFor({ state: 'attached' });
      if (await field.isHidden()) await field.locator('xpath=ancestor::details[1]/summary').click();
      if (typeof value === 'boolean') await field.setChecked(value);
      else if ((await field.locator('xpath=self::select').count()) > 0) await field.selectOption(value);
      else await field.fill(value);
    }
  }

  /** Submits the open dialog, and waits until it closes or shows a result. Throws the error that it shows. */
  async submit(name: string): Promise<void> {
    await this.page.locator('dialog[open]').getByRole('button', { name, exact: true }).click();
    const pending = 'dialog[open] > form:not(:has(> [role=alert], > .result))';
    await this.page.locator(pending).waitFor({ state: 'detached' });
    const [error] = await this.page.locator('dialog[open] > form > [role=alert]').allInnerTexts();
    if (error !== undefined) throw new Error(error);
  }

  /** Opens the dialog with this title, fills it in and submits it. */
  async act(title: string, fields: Fields, name: string): Promise<void> {
    await this.button(title).click();
    await this.fillIn(fields);
    await this.submit(name);
  }

  /** Calls the API as an admin, without the browser. */
  send<T>(method: string, path: string, body?: object): Promise<T> {
    return this.#host.call(path, { method, body: body === undefined ? null : JSON.stringify(body) });
  }

  audit(name: string): Promise<void> {
    return audit(this.page, name);
  }
}
