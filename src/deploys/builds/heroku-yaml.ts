import { isGarbled } from '../../lib/text/is-garbled.ts';
import { withPasteFlaw } from '../../lib/text/pasted-text.ts';
import { PlatformError } from '../../errors.ts';
import { PROCESS_TYPE_PATTERN } from '../../ids.ts';
import type { Commands } from './procfile.ts';
import { parseYaml, type Yaml } from './parse-yaml.ts';

/** @see https://devcenter.heroku.com/articles/build-docker-images-heroku-yml */
export type HerokuYaml = {
  /** The path of the Dockerfile, if one is specified. */
  readonly dockerfile: string | null;
  /** Values of the Dockerfile's ARGs. */
  readonly args: Readonly<Record<string, string>>;
  /** Commands by process type, which may include `release`. Null if there is no `run` section. */
  readonly run: Commands | null;
  readonly release: string | null;
  /** The process type that defaults to the image's command, if any. */
  readonly main: string | null;
};

const FILE = 'heroku.yml';

/** @throws PlatformError `build_failed` if the file is invalid */
export function parseHerokuYaml(text: string): HerokuYaml {
  try {
    return readSections(text);
  } catch (cause) {
    if (!(cause instanceof PlatformError)) throw cause;
    const message = withPasteFlaw(cause.message, text);
    // The usual hint would point away from a trace of pasting.
    throw message === cause.message ? cause : new PlatformError(cause.code, message, { cause });
  }
}

function readSections(text: string): HerokuYaml {
  const document = mapOf(parseYaml(text, FILE), 'it');
  const build = mapOf(document['build'] ?? {}, 'build');
  const run = document['run'] === undefined ? null : mapOf(document['run'], 'run');
  const release = document['release'];
  const images = mapOf(build['docker'] ?? {}, 'build.docker');
  return {
    dockerfile: dockerfileOf(images),
    args: argsOf(mapOf(build['config'] ?? {}, 'build.config')),
    run: run === null ? null : commandsOf(run),
    release: release === undefined ? null : releaseOf(mapOf(release, 'release')),
    main: mainOf(Object.keys(images), run === null ? [] : Object.keys(run)),
  };
}

/** The sections of a valid file that a build leaves out. As on Heroku, `setup` concerns only a new app. */
export function idleInHerokuYaml(text: string, isFirst: boolean): readonly string[] {
  const document = mapOf(parseYaml(text, FILE), 'it');
  const build = mapOf(document['build'] ?? {}, 'build');
  const hasImage = Object.keys(mapOf(build['docker'] ?? {}, 'build.docker')).length > 0;
  const sections = [
    [
      'setup',
      isFirst ? document['setup'] : undefined,
      '. Use `kith addons:create PLAN -a APP` and `kith config:set KEY=VALUE -a APP`',
    ],
    ['build.languages', build['languages'], '. Use a Dockerfile or `kith buildpacks:add BUILDPACK -a APP`'],
    ['build.packages', build['packages'], '. Use a Dockerfile or an Aptfile'],
    ['build.config', hasImage ? undefined : build['config'], ' without "build.docker"'],
    ['release', hasImage ? undefined : document['release'], ' without "build.docker"'],
    ['run', hasImage ? undefined : document['run'], ' without "build.docker"'],
  ] as const;
  return sections.flatMap(([name, value, rest]) =>
    value === undefined ? [] : `"${name}" in ${FILE} has no effect${rest}`,
  );
}

/** A worker-only app must not get a `web` process, which would be killed for not listening. */
function mainOf(images: readonly string[], run: readonly string[]): string | null {
  if (images.length === 0 || images.includes('web')) return 'web';
  if (run.length > 0) return null;
  return images.includes('worker') ? 'worker' : 'web';
}

/** Kith builds one image per app, for all process types. */
function dockerfileOf(images: Readonly<Record<string, Yaml>>): string | null {
  const named = Object.entries(images).map(([type, image]) => fileOf(image, `build.docker.${type}`));
  // Paths are relative to the app root, even with a leading slash.
  const files = new Set(named.map((file) => file.replace(/^(?:\.?\/)+/, '')));
  if (files.size > 1) {
    throw flawed(
      `build.docker lists ${files.size} Dockerfiles (${[...files].join(', ')}), but Kith builds one image per app`,
      {
        hint: 'Build one Dockerfile, and give each process type its command under "run"',
      },
    );
  }
  return [...files][0] ?? null;
}

/** Accepts a path, or a map with the path under `dockerfile`. */
function fileOf(image: Yaml, at: string): string {
  if (typeof image === 'string') return textOf(image, at);
  const { dockerfile, target } = mapOf(image, at);
  if (target !== undefined) {
    throw flawed(`"${at}.target" is not supported: Kith runs the last stage of the Dockerfile`, {
      hint: 'Move that stage to the end of the Dockerfile, and remove "target"',
    });
  }
  return textOf(dockerfile, `${at}.dockerfile`);
}

function argsOf(config: Readonly<Record<string, Yaml>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(config).map(([key, value]) => [
      key,
      value === '' ? '' : textOf(value, `build.config.${key}`),
    ]),
  );
}

/** A release section with only an image runs nothing. */
function releaseOf({ command }: Readonly<Record<string, Yaml>>): string | null {
  return command === undefined ? null : commandOf(command, 'release.command');
}

function commandsOf(run: Readonly<Record<string, Yaml>>): Commands {
  return Object.fromEntries(
    Object.entries(run).map(([type, value]) => {
      if (!PROCESS_TYPE_PATTERN.test(type)) throw flawed(`"${type}" under "run" is not a valid process type`);
      const isPlain = typeof value === 'string' || Array.isArray(value);
      const at = `run.${type}`;
      return [type, isPlain ? commandOf(value, at) : commandOf(mapOf(value, at)['command'], `${at}.command`)];
    }),
  );
}

/**
 * A string or a one-item list is a shell command. A longer list is a program and its arguments, unless the first item
 * contains whitespace: then it is a sequence of commands.
 */
function commandOf(value: Yaml | undefined, at: string): string {
  if (!Array.isArray(value)) return textOf(value, at).trim();
  const words = value.map((word: Yaml) => textOf(word, at));
  const lines = words.map((word) => word.trim());
  return words.length === 1 || /\s/.test(lines[0] ?? '') ? lines.join(' && ') : JSON.stringify(words);
}

function textOf(value: Yaml | undefined, at: string): string {
  if (typeof value !== 'string' || value.trim() === '') throw flawed(`"${at}" must be a non-empty string`);
  if (isGarbled(value))
    throw flawed(`"${at}" has characters that are not UTF-8`, { hint: 'Save the file in UTF-8' });
  return value;
}

function mapOf(value: Yaml, at: string): Readonly<Record<string, Yaml>> {
  if (value === '' || value === '~' || value === 'null') return {};
  if (typeof value === 'object' && !Array.isArray(value)) return value as Readonly<Record<string, Yaml>>;
  throw flawed(`${at === 'it' ? at : `"${at}"`} must contain "key: value" lines`);
}

function flawed(found: string, options: { hint?: string } = {}): PlatformError {
  return new PlatformError('build_failed', `Cannot use ${FILE}: ${found}`, options);
}
