import { randomUUID } from 'node:crypto';
import type { InstallOrder, OrderEvent, WarningTopic } from '../../../src/api/install-messages.ts';
import type {
  InstallAction,
  InstallResource,
  InstallResult,
  InstallState,
} from '../../../src/api/install.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { startChild, type Child } from './child.ts';

const TEXT_CHARS_MAX = 50_000;
const WARNINGS_MAX = 50;

/** One install: its process, and what that has reported. */
export class Install {
  readonly id: string = randomUUID();
  readonly user: UserEmail;
  readonly name: string;
  readonly #action: InstallAction | undefined;
  readonly #createdAt = new Date().toISOString();
  readonly #stopped = new AbortController();
  readonly #warnings = new Map<string, WarningTopic>();
  #state: InstallState = { status: 'running' };
  #output = '';
  #revision: string | null = null;
  #child: Child<InstallResult> | null = null;

  constructor(user: UserEmail, name: string, action?: InstallAction) {
    this.#action = action;
    this.user = user;
    this.name = name;
  }

  get isActive(): boolean {
    return this.#state.status === 'running' || this.#state.status === 'asking';
  }

  get stopped(): AbortSignal {
    return this.#stopped.signal;
  }

  get resource(): InstallResource {
    const { id, name } = this;
    const saysErrors = this.#state.status === 'succeeded' && this.#state.errors !== undefined;
    return {
      id,
      name,
      ...(this.#action && { action: this.#action }),
      ...(this.#revision !== null && { revision: this.#revision }),
      created_at: this.#createdAt,
      ...this.#state,
      warnings: [...this.#warnings].flatMap(([text, topic]) =>
        saysErrors && topic === 'errors' ? [] : text,
      ),
      output: this.#output,
    };
  }

  /** Users see the outcome only after `end`, when the name is free for another attempt. */
  async run(order: InstallOrder, workDir: string, signal: AbortSignal): Promise<InstallState> {
    const onEvent = (event: OrderEvent): void => {
      if (event.tag === 'output') this.#output = (this.#output + event.text).slice(-TEXT_CHARS_MAX);
      if (event.tag === 'warning' && this.#warnings.size < WARNINGS_MAX)
        this.#warnings.set(event.text, event.topic);
      if (event.tag === 'revision') this.#revision = event.id;
      if (event.tag === 'question') this.#state = { status: 'asking', question: event.question };
    };
    this.#child = startChild(order, { workDir, signal, onEvent });
    return { status: 'succeeded', ...(await this.#child.result) };
  }

  answer(isYes: boolean): void {
    if (this.#state.status !== 'asking')
      throw new PlatformError('conflict', `The install of "${this.name}" is not waiting for an answer`);
    this.#state = { status: 'running' };
    this.#child?.answer(isYes);
  }

  stop(reason: string): void {
    const hint = 'Apps that it has created stay, and a build that has begun continues';
    this.#stopped.abort(new PlatformError('conflict', reason, { hint }));
  }

  end(outcome: InstallState): void {
    this.#state = outcome;
    this.#child = null;
  }
}
