import { isDeepStrictEqual } from 'node:util';
import {
  ARG_PREFIX,
  fillWords,
  markSealed,
  referencesIn,
  referenceTo,
} from '../../../../../src/lib/settings/sealed-words.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { Field } from '../file/field.ts';
import { interpolate } from '../file/interpolate.ts';
import type { Project } from '../file/project.ts';
import { splitWords } from '../file/words.ts';
import { fingerprint } from '../../../../../src/lib/settings/compose-marker.ts';
import type { ServicePlan } from './plan-types.ts';

type Words = readonly string[];

/** Moves what variables have filled into a service's command, entrypoint and health check to config vars. */
export function planSealed(
  { command, settings, check }: Omit<ServicePlan, 'sealed'>,
  service: Field,
  project: Project,
): ServicePlan['sealed'] {
  const sealer = new Sealer(project);
  const sealed = {
    command: command && sealer.program(command, service.get('command')),
    settings:
      settings.entrypoint == null
        ? settings
        : { ...settings, entrypoint: [...sealer.program(settings.entrypoint, service.get('entrypoint'))] },
    check:
      check?.command === undefined
        ? check
        : { ...check, command: sealer.check(check.command, service.get('healthcheck').get('test')) },
  };
  const args = sealer.argsIn(JSON.stringify(sealed));
  return Object.keys(args).length === 0 ? null : { ...sealed, args };
}

class Sealer {
  readonly #templates: Project['templates'];
  readonly #args = new Map<string, string>();

  constructor({ templates }: Project) {
    this.#templates = templates;
  }

  program(words: Words, field: Field): Words {
    const texts = field.texts();
    const masked = texts.map((text) => this.#mask(text));
    if (isDeepStrictEqual(masked, texts)) return words;
    return this.#seal(words, typeof field.value === 'string' ? wordsOf(masked.join('')) : masked, field);
  }

  check(command: string | string[], field: Field): string | string[] {
    const texts = field.texts().slice(typeof field.value === 'string' ? 0 : 1);
    const masked = texts.map((text) => this.#mask(text));
    if (isDeepStrictEqual(masked, texts)) return command;
    return typeof command === 'string'
      ? this.#seal(['/bin/sh', '-c', command], ['/bin/sh', '-c', masked.join(' ')], field)
      : this.#seal(command, masked, field);
  }

  argsIn(text: string): Record<string, string> {
    const used = new Set(referencesIn(text));
    return Object.fromEntries([...this.#args].filter(([key]) => used.has(key)));
  }

  /** The text as it would be if each variable held a reference to its config var. */
  #mask(text: string): string {
    const template = this.#templates?.get(text);
    if (template === undefined) return text;
    const variables = new Map<string, string>();
    for (const [name] of template.written.matchAll(/[A-Za-z_]\w*/g)) {
      const value = template.variables.get(name);
      if (value === undefined) continue;
      variables.set(name, value === '' || name === 'COMPOSE_PROJECT_NAME' ? value : this.#refer(name, value));
    }
    return interpolate(template.written, { variables, unset: new Set() }, 'a command');
  }

  /**
   * Compose splits a command after filling it, so a value with spaces or quotes changes the words around it. Between the
   * words that still come out right at both ends, each word gets a config var.
   */
  #seal(words: Words, masked: Words, { at }: Field): string[] {
    const args = Object.fromEntries(this.#args);
    const filled = masked.map((word) =>
      referencesIn(word).every((key) => key in args) ? fillWords(markSealed([word]), args)[0] : undefined,
    );
    const start = commonLength(words, filled);
    const end = commonLength(words.slice(start).toReversed(), filled.slice(start).toReversed());
    const [before, after] = [masked.slice(0, start), masked.slice(masked.length - end)];
    // Another layout gets other names, so that a dyno never fills the old command with the new words.
    const stem = `WORD_${fingerprint([at, before, after, words.length]).slice(0, 6).toUpperCase()}`;
    const between = words
      .slice(start, words.length - end)
      .map((word, index) => this.#refer(`${stem}_${index + 1}`, word));
    return markSealed([...before, ...between, ...after]);
  }

  /** Included files may give one name several values. */
  #refer(name: string, value: string): string {
    let key = ARG_PREFIX + name;
    while ((this.#args.get(key) ?? value) !== value) key += '_';
    this.#args.set(key, value);
    return referenceTo(key);
  }
}

/** No words if a variable has closed a quote. */
function wordsOf(command: string): Words {
  try {
    return splitWords(new Field(command)).words;
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

function commonLength(words: Words, others: readonly (string | undefined)[]): number {
  const index = words.findIndex((word, at) => word !== others[at]);
  return index === -1 ? words.length : index;
}
