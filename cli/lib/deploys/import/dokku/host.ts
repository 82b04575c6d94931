import { text } from 'node:stream/consumers';
import { CliError } from '../../../line/cli-error.ts';
import { runProgram } from '../../../hosts/service/program.ts';
import type { Ssh } from '../../../hosts/service/ssh.ts';
import { parseReport, type Report } from './output.ts';
import { RemoteError, RemoteProgram } from './remote-program.ts';
import { shellQuote } from '../../../../../src/lib/text/shell-quote.ts';

/** What precedes a Dokku command: nothing for the restricted user, whose key forces the program. */
const PREFIXES = [[], ['dokku'], ['sudo', '-n', 'dokku']] as const;
/** Before 0.25, `ps:scale` had another format and `run` left its containers behind. */
const MINOR_MIN = 25;

/** Runs Dokku's commands over SSH, as the restricted user `dokku` or as a user with a shell. */
export class DokkuHost {
  readonly ssh: Ssh;
  readonly prefix: readonly string[];

  private constructor(ssh: Ssh, prefix: readonly string[]) {
    this.ssh = ssh;
    this.prefix = prefix;
  }

  static async connect(ssh: Ssh, label: string): Promise<DokkuHost> {
    const reasons: string[] = [];
    for (const prefix of PREFIXES) {
      const host = new DokkuHost(ssh, prefix);
      try {
        mustBeSupported(await host.run('version'), label);
        return host;
      } catch (error) {
        if (!(error instanceof RemoteError)) throw error;
        reasons.push(error.said);
      }
    }
    throw new CliError(`Cannot run Dokku as "${label}": ${reasons[label.startsWith('dokku@') ? 0 : 1]}`, {
      hint: 'Connect as dokku, as root, or as a user who can run sudo without a password',
    });
  }

  get hasShell(): boolean {
    return this.prefix.length > 0;
  }

  start(...words: readonly string[]): RemoteProgram {
    return new RemoteProgram(this.ssh, [...this.prefix, ...words]);
  }

  run(...words: readonly string[]): Promise<string> {
    return text(this.start(...words).send(''));
  }

  /** Returns no output if this version, or its plugins, lack the command. Other failures throw. */
  async runIfKnown(...words: readonly string[]): Promise<string> {
    try {
      return await this.run(...words);
    } catch (error) {
      if (error instanceof RemoteError && error.said.includes('is not a dokku command')) return '';
      throw error;
    }
  }

  async report(plugin: string, app: string): Promise<Report> {
    return parseReport(await this.runIfKnown(`${plugin}:report`, app));
  }

  /** Includes the global config vars. */
  async config(app: string): Promise<Readonly<Record<string, string>>> {
    return JSON.parse(await this.run('config:export', '--format', 'json', '--merged', app));
  }

  /** Runs git's `fetch` or `ls-remote` on an app's repository, through the shared connection. */
  git(cwd: string, command: readonly string[], app: string, ref: string): Promise<string> {
    const words = [
      'ssh',
      ...this.ssh.argsFor([...this.prefix, 'git-upload-pack', shellQuote(app)].join(' ')),
    ];
    // https://git-scm.com/docs/git-remote-ext
    const remote = `ext::${words.map((word) => word.replaceAll(/[% ]/g, '%$&')).join(' ')}`;
    return runProgram('git', ['--git-dir=.', '-c', 'protocol.ext.allow=user', ...command, remote, ref], {
      cwd,
    });
  }
}

function mustBeSupported(output: string, label: string): void {
  const [first = '', ...others] = output.trimEnd().split('\n');
  if (others.length > 0) {
    throw new CliError(`The shell of "${label}" prints text at login, which would damage the copied data`, {
      hint: 'Remove that output from its .bashrc, or connect as the user dokku',
    });
  }
  const minor = /^(?:dokku version )?v?0\.(\d+)/.exec(first)?.[1];
  if (Number(minor) < MINOR_MIN) {
    throw new CliError(`Cannot import from Dokku 0.${minor}`, {
      hint: `Upgrade it to 0.${MINOR_MIN} or newer`,
    });
  }
}
