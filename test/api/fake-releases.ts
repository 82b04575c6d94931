import type { Finished, Releases } from '../../src/interfaces/releases.ts';

/** Fake release commands, each with one line of output. */
export class FakeReleases implements Releases {
  readonly finished: string[] = [];

  async *output(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('migrated\n');
  }

  async finish(_app: string, release: string): Promise<Finished> {
    this.finished.push(release);
    return { isReleased: true, postdeploy: null };
  }

  async watch(): Promise<boolean> {
    return true;
  }

  async lastLines() {
    return { dyno: 'web.1', lines: ['secret row'] };
  }
}
