import { once } from 'node:events';
import { Readable, Writable } from 'node:stream';
import type { OrderEvent, UserOrder, WarningTopic } from '../../../src/api/install-messages.ts';
import type { InstallQuestion } from '../../../src/api/install.ts';
import { CliError } from '../line/cli-error.ts';
import { Context } from '../line/context.ts';
import type { World } from '../line/world.ts';

const ASK_MINUTES_MAX = 30;
/** The agent keeps these texts in memory, and they can quote a user's file. */
const [TEXT_CHARS_MAX, QUESTION_CHARS_MAX] = [100_000, 200_000];
const WARNING_CHARS_MAX = 1_000;

/** Works for a user who follows the events through the API. It never uses the local socket or a saved login. */
export function remoteContext(order: UserOrder, app?: string): Context {
  return new Context(worldOf(order), {
    endpoint: { kind: 'http', base: order.base, token: order.token },
    app,
  });
}

/** Shows paths as they are in the user's folder. */
export function shownText(text: string, { tag, dir }: UserOrder): string {
  const shown = tag === 'upgrade' ? text.replaceAll(`${dir}/`, '') : text.replaceAll(dir, '.');
  return shown.slice(0, TEXT_CHARS_MAX);
}

function worldOf(order: UserOrder): World {
  const output = new Writable({
    write(chunk: Buffer, _encoding, done): void {
      report({ tag: 'output', text: shownText(chunk.toString(), order) });
      done();
    },
  });
  const warn = (text: string, topic?: WarningTopic): void =>
    report({ tag: 'warning', text: shownText(text, order).slice(0, WARNING_CHARS_MAX), topic });
  return {
    env: process.env,
    cwd: order.dir,
    stdin: Readable.from([]),
    stdout: output,
    stderr: output,
    now: Date.now,
    pollMs: 500,
    remoteUser: { ask, warn, noteRevision: (id) => report({ tag: 'revision', id }) },
  };
}

async function ask(question: InstallQuestion): Promise<boolean> {
  if (JSON.stringify(question).length > QUESTION_CHARS_MAX)
    throw new CliError('The project asks for too many privileges to show them', {
      hint: 'Split the project',
    });
  report({ tag: 'question', question });
  try {
    const [answer] = await once(process, 'message', {
      signal: AbortSignal.timeout(ASK_MINUTES_MAX * 60_000),
    });
    return answer === true;
  } catch (cause) {
    throw new CliError(`Cancelled, because no answer came within ${ASK_MINUTES_MAX} minutes`, { cause });
  }
}

function report(event: OrderEvent): void {
  process.send?.(event);
}
