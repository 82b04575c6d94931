import { once } from 'node:events';
import { Readable, Writable } from 'node:stream';
import type { InstallOrder, Report } from '../../../src/api/install-messages.ts';
import type { InstallQuestion } from '../../../src/api/install.ts';
import { COMMAND_LIST } from '../../commands.ts';
import type { Endpoint } from '../api/endpoint.ts';
import { CliError } from '../line/cli-error.ts';
import { Context } from '../line/context.ts';
import type { Parsed } from '../line/specs.ts';
import type { World } from '../line/world.ts';

const ASK_MINUTES_MAX = 30;
/** The agent keeps these texts in memory, and they can quote a user's file. */
const [TEXT_CHARS_MAX, QUESTION_CHARS_MAX] = [100_000, 200_000];
const WARNING_CHARS_MAX = 1_000;

/** Runs a command for a user who follows it through the API. It never uses the local socket or a saved login. */
export class InstallContext extends Context {
  readonly #order: InstallOrder;

  constructor(order: InstallOrder, parsed: Parsed) {
    super(worldOf(order), parsed, COMMAND_LIST);
    this.#order = order;
  }

  override get endpoint(): Endpoint {
    return { kind: 'http', base: this.#order.base, token: this.#order.token };
  }
}

/** Shows paths as they are in the user's folder. */
export function shownText(text: string, { dir }: InstallOrder): string {
  return text.replaceAll(dir, '.').slice(0, TEXT_CHARS_MAX);
}

function worldOf(order: InstallOrder): World {
  const output = new Writable({
    write(chunk: Buffer, _encoding, done): void {
      report({ tag: 'output', text: shownText(chunk.toString(), order) });
      done();
    },
  });
  const warn = (text: string): void =>
    report({ tag: 'warning', text: shownText(text, order).slice(0, WARNING_CHARS_MAX) });
  return {
    env: process.env,
    cwd: order.dir,
    stdin: Readable.from([]),
    stdout: output,
    stderr: output,
    now: Date.now,
    pollMs: 500,
    remoteUser: { ask, warn },
  };
}

async function ask(question: InstallQuestion): Promise<boolean> {
  if (JSON.stringify(question).length > QUESTION_CHARS_MAX)
    throw new CliError('The project asks for too many privileges to show them', {
      hint: 'Split the project',
    });
  report({ tag: 'state', state: { status: 'asking', question } });
  try {
    const [answer] = await once(process, 'message', {
      signal: AbortSignal.timeout(ASK_MINUTES_MAX * 60_000),
    });
    return answer === true;
  } catch (cause) {
    throw new CliError(`Cancelled, because no answer came within ${ASK_MINUTES_MAX} minutes`, { cause });
  }
}

function report(message: Report): void {
  process.send?.(message);
}
