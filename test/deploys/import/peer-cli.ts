import { runCli } from '../../../cli/lib/line/run-cli.ts';
import { fakeWorld, type Ran } from '../../cli/run-kith.ts';
import type { Peer } from '../../cluster/peer.ts';

/** Runs command lines against a peer in this process, which is much faster than starting the CLI. */
export class PeerCli {
  env: Record<string, string> = {};
  readonly #peer: Peer;

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  async try(line: string, stdin = ''): Promise<Ran> {
    const world = fakeWorld({
      env: { KITH_HOST: this.#peer.api, KITH_TOKEN: this.#peer.token, ...this.env },
      stdin,
    });
    const status = await runCli(line.split(' '), { ...world, pollMs: 40 });
    return { status, stdout: world.text('stdout'), stderr: world.text('stderr') };
  }

  /** @returns stdout */
  async run(line: string, stdin = ''): Promise<string> {
    const { status, stdout, stderr } = await this.try(line, stdin);
    if (status !== 0) throw new Error(`kith ${line} failed:\n${stdout}${stderr}`);
    return stdout;
  }

  async json<T>(line: string): Promise<T> {
    return JSON.parse(await this.run(`${line} --json`)) as T;
  }

  async config(app: string, key: string): Promise<string> {
    return (await this.run(`config:get ${key} -a ${app}`)).trim();
  }

  async quantities(app: string): Promise<Record<string, number>> {
    const formation = await this.#peer.call<{ type: string; quantity: number }[]>(`/apps/${app}/formation`);
    return Object.fromEntries(formation.map(({ type, quantity }) => [type, quantity]));
  }
}
