import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { scriptsFolder } from '../../../../outside/server-scripts.ts';
import { SERVER_TYPE, SERVER_VOLUME } from '../../../../src/lib/databases/servers.ts';
import { RECOVERY_TIMEOUT_MS } from '../../../../src/dynos/life/timeouts.ts';
import type { StackSpec } from '../../../../src/stacks.ts';
import type { AppPath } from '../../../../src/api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { captureOutput, type Captured } from '../../dynos/run/run-attached.ts';
import { volumesPath } from '../volumes.ts';
import type { ServerApp } from './server-app.ts';
import { untilBuildsEnd } from './server-build.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

/** Prints the data's major version. Fails if the stack has a different one. */
const MAJOR =
  'major=$(cat ~/data/postgresql/PG_VERSION) && test -d /usr/lib/postgresql/$major && echo $major';
const LOG = 'tail -n 25 ~/data/upgrade/log';

/**
 * Moves the PostgreSQL server to a newer stack. The first dyno on that stack converts the data
 * (`services/postgresql/upgrade`), so the server never depends on the CLI to come back up.
 */
export class PostgresUpgrade {
  readonly #context: Context;
  readonly #server: ServerApp;
  readonly #app: string;
  readonly #path: AppPath;
  readonly #stack: StackSpec;

  constructor(context: Context, server: ServerApp, stack: StackSpec) {
    this.#context = context;
    this.#server = server;
    this.#app = server.name;
    this.#path = `/apps/${encodeURIComponent(server.name)}`;
    this.#stack = stack;
  }

  /** Waits for an upgrade in progress. Returns the server's major version, or null if it still needs the upgrade. */
  async upgradedMajor(): Promise<string | null> {
    await untilBuildsEnd(this.#context, this.#app);
    await this.#server.up(RECOVERY_TIMEOUT_MS);
    const { stack } = await this.#context.api.get(this.#path);
    if (stack.name !== this.#stack.name) return null;
    const { status, output } = await this.#exec(MAJOR);
    return status === 0 ? output : null;
  }

  /** @throws CliError if the volume's host could not run the new release, which would leave the server down */
  async mustBePossible(): Promise<void> {
    const { api } = this.#context;
    const { name, image } = this.#stack;
    const refusal = (reason: string, hint: string): CliError =>
      new CliError(`Cannot move "${this.#app}" to ${name}: ${reason}`, { hint });
    const volumes = await api.get(volumesPath(this.#app));
    const volume = volumes.find((each) => each.name === SERVER_VOLUME.name);
    const peers = await api.get('/kith/peers');
    const holder = peers.find(({ id }) => id === volume?.peer.id);
    if (holder?.runtime !== 'docker') {
      throw refusal(
        'its host does not use Docker',
        `Move it to a host that does: kith volumes:move ${SERVER_VOLUME.name} PEER -a ${this.#app}`,
      );
    }
    const builder = peers.find(({ self }) => self);
    if (builder?.runtime !== 'docker' || builder.arch !== holder.arch) {
      throw refusal(`this peer cannot build for ${holder.name}`, `Run the command on ${holder.name}`);
    }
    const { stacks } = await api.get('/kith/stacks');
    if (stacks.some((each) => each.name === image && each.arch === holder.arch)) return;
    throw refusal(
      `the cluster has no ${holder.arch} image for that stack`,
      `Build one with kith stack:build ${name}, or import one: kith stack:import FILE`,
    );
  }

  /** @returns the new major version */
  async run(): Promise<string> {
    const { api, screen } = this.#context;
    const app = screen.app(this.#app);
    const { peer } = await this.#server.take(['up']);
    await screen.progress(`Preparing ${app}`, () => this.#prepare());
    await screen.progress(`Deploying ${app} on ${this.#stack.name}`, async () => {
      await api.patch(this.#path, { build_stack: this.#stack.name, upgrade_database: true });
      await this.#server.take(['deploy'], { rebuild: true, peer: peer ?? undefined });
    });
    const major = await this.upgradedMajor();
    if (major !== null) return major;
    this.#context.world.stderr.write(`${(await this.#exec(LOG)).output}\n`);
    throw new CliError(
      `The upgrade did not finish. "${this.#app}" still runs the old version, with all its data`,
      {
        hint: 'Fix any error shown above, then run this command again',
      },
    );
  }

  async #prepare(): Promise<void> {
    const { status, output } = await this.#exec(
      await readFile(join(scriptsFolder('postgresql'), 'prepare-upgrade'), 'utf8'),
    );
    if (status !== 0) throw new CliError(`Cannot prepare "${this.#app}" for the upgrade. ${output}`);
  }

  async #exec(script: string): Promise<Captured> {
    const dyno = await this.#context.api.post(`${this.#path}/dynos/${SERVER_TYPE}.1`, {
      command: `bash -c ${shellQuote(script)}`,
      force_no_tty: true,
    });
    return captureOutput(this.#context, dyno);
  }
}
