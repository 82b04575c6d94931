import { CliError, UsageError } from '../../../line/cli-error.ts';
import { scratchFolder } from '../../../scratch-folder.ts';
import { parseDestination, Ssh } from '../../../hosts/service/ssh.ts';
import type { Source, SourceApp } from '../source.ts';
import { DokkuHost } from './host.ts';
import { parseList, runningOneOffs } from './output.ts';
import { readApp, type Place } from './read-app.ts';
import { RemoteError } from './remote-program.ts';
import { DokkuStorage } from './storage.ts';

/** Dokku's rule, with the underscores that older versions allowed. */
const APP_NAME = /^[a-z0-9][a-z0-9._-]*$/;

/** Reads apps from a Dokku host through the user's own `ssh`. */
export class DokkuSource implements Source, AsyncDisposable {
  readonly label: string;
  readonly #place: Place;
  readonly #held: AsyncDisposable;

  private constructor(label: string, place: Place, held: AsyncDisposable) {
    this.label = label;
    this.#place = place;
    this.#held = held;
  }

  /** @param address `USER@HOST`, `USER@HOST:PORT`, or a host from ~/.ssh/config */
  static async open(address: string): Promise<DokkuSource> {
    const [, named = address, port] = /^([^:]+):(\d+)$/.exec(address) ?? [];
    const destination = parseDestination(named);
    await using held = new AsyncDisposableStack();
    const scratch = held.use(scratchFolder()).path;
    const ssh = held.use(new Ssh(destination, port === undefined ? [] : ['-p', port], scratch));
    const host = await DokkuHost.connect(ssh, address);
    const hostId = `dokku:${address.slice(address.lastIndexOf('@') + 1).toLowerCase()}`;
    return new DokkuSource(address, { host, hostId, scratch }, held.move());
  }

  async listApps(team: string | null): Promise<readonly string[]> {
    if (team !== null) throw new UsageError('Dokku has no teams', 'Leave out --team');
    return parseList(await this.#place.host.run('apps:list'));
  }

  async readApp(name: string): Promise<SourceApp> {
    if (!APP_NAME.test(name))
      throw new UsageError(`Invalid Dokku app name "${name}"`, 'See `dokku apps:list`');
    return readApp(this.#place, name);
  }

  /** Dokku has no maintenance mode of its own. A stopped app stays stopped after a reboot. */
  async freeze({ name, volumes }: SourceApp): Promise<void> {
    const { host } = this.#place;
    if ((await host.report('ps', name)).get('deployed') !== 'true') return;
    const paths = volumes.flatMap(({ mount }) => mount?.path ?? []);
    if (paths.length > 0) await (await DokkuStorage.open(host, name)).mustWorkStopped(paths);
    await this.#pauseCron(name, true);
    await host.run('ps:stop', name);
    // Older versions leave one-off containers running. `run:stop` may be unknown, and fails on any that have exited.
    if ((await this.#oneOffs(name)).length > 0)
      await host.run('run:stop', name).catch((error: unknown) => {
        if (!(error instanceof RemoteError)) throw error;
      });
    // `ps:stop` ignores Docker's errors.
    if (!(await this.isFrozen({ name })))
      throw new CliError(`"${name}" still runs on Dokku`, {
        hint: `See \`dokku ps:report ${name}\` and \`dokku run:list ${name}\``,
      });
  }

  async isFrozen({ name }: Pick<SourceApp, 'name'>): Promise<boolean> {
    const report = await this.#place.host.report('ps', name);
    if (report.get('deployed') !== 'true') return true;
    return report.get('running') === 'false' && (await this.#oneOffs(name)).length === 0;
  }

  async thaw({ name, formation, hasPausedJobs = false }: SourceApp): Promise<void> {
    if (formation.some(({ quantity }) => quantity > 0)) await this.#place.host.run('ps:start', name);
    await this.#pauseCron(name, hasPausedJobs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#held[Symbol.asyncDispose]();
  }

  async #oneOffs(app: string): Promise<readonly string[]> {
    return runningOneOffs(await this.#place.host.runIfKnown('run:list', app, '--format', 'json'));
  }

  async #pauseCron(app: string, isPaused: boolean): Promise<void> {
    const { host } = this.#place;
    const found = (await host.report('cron', app)).get('cron computed maintenance');
    if (found === String(!isPaused)) await host.run('cron:set', app, 'maintenance', String(isPaused));
  }
}
