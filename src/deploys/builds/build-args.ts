/*
 * A Dockerfile's ARG can get the config var of its name. Viewers read a build's output, and an image is promoted, exported
 * and sent to sites. Neither group may be able to read the config, so the output and the image's history get no values.
 */
import type { Dockerfile } from './dockerfile.ts';

/** The config var that lists the config vars to pass. Without it, a strict build passes all, and another build none. */
const ARGS_SETTING = 'KITH_BUILD_ARGS';
/** A shorter value is not a secret, and hiding it would garble the output. */
const SECRET_CHARS_MIN = 4;
/** The builder sets these for its own host and steps, where a dyno's value would be wrong. They must be listed. */
const BUILDERS_OWN = /^(?:PATH|HOME|(?:TARGET|BUILD)(?:PLATFORM|OS|ARCH|VARIANT)|BUILDKIT_\w+)$/;

type Args = Readonly<Record<string, string>>;

export type ConfigArgs = { readonly args: Args; readonly lines: readonly string[] };

/** @param fixed the values of heroku.yml, which win, as on Heroku */
export function configArgs(
  { instructions }: Dockerfile,
  fixed: Args,
  config: ReadonlyMap<string, string>,
  isStrict: boolean,
): ConfigArgs {
  const declared = instructions
    .filter(({ name }) => name === 'ARG')
    // A default value may have spaces.
    .flatMap(({ words }) =>
      words
        .join(' ')
        .replaceAll(/\\.|"(?:[^"\\]|\\.)*"|'[^']*'/g, '')
        .split(' '),
    )
    .map((word) => word.split('=')[0] ?? '');
  const names = [...new Set(declared)].filter((name) => config.has(name));
  const overruled = names.filter((name) => Object.hasOwn(fixed, name));
  const open = names.filter((name) => !overruled.includes(name));
  const unasked = isStrict ? open.filter((name) => !BUILDERS_OWN.test(name)) : [];
  const listed = config.get(ARGS_SETTING)?.split(/[\s,]+/) ?? unasked;
  const passed = open.filter((name) => listed.includes(name));
  const withheld = open.filter((name) => !listed.includes(name));
  const lines: string[] = [];
  if (passed.length > 0)
    lines.push(
      `       These config vars fill the ARGs of their names: ${passed.join(', ')}`,
      '       If you change one, the image keeps its old value until the next build',
    );
  if (overruled.length > 0)
    lines.push(
      `       heroku.yml sets these ARGs, so their config vars are not passed: ${overruled.join(', ')}`,
    );
  if (withheld.length > 0)
    lines.push(
      ` !     These ARGs do not get the config vars of their names: ${withheld.join(', ')}`,
      ` !     To pass them to the next build: kith config:set ${ARGS_SETTING}=${open.join(',')} -a APP`,
    );
  return { args: Object.fromEntries(passed.map((name) => [name, config.get(name) ?? ''])), lines };
}

/** Returns a function that replaces each value in a text with `$NAME`. */
export function hideArgs(args: Args): (text: string) => string {
  const secrets = Object.entries(args)
    .flatMap(([name, value]) => formsOf(value).map((form) => ({ name, form })))
    .filter(({ form }) => form.length >= SECRET_CHARS_MIN)
    .toSorted((a, b) => b.form.length - a.form.length);
  return (text) => secrets.reduce((rest, { name, form }) => rest.replaceAll(form, () => `$${name}`), text);
}

/** Output comes line by line, and programs quote a value, or print only the password of a URL. */
function formsOf(value: string): readonly string[] {
  const lines = value.split(/[\r\n]/).map((line) => line.trim());
  const password = URL.parse(value)?.password ?? '';
  const escaped = [JSON.stringify(value).slice(1, -1), encodeURIComponent(value.toWellFormed())];
  return [...new Set([value, ...lines, password, ...escaped])];
}

/** Removes what Docker's builders record of the values. What the Dockerfile itself stores, as with ENV, must stay. */
export function withoutArgs(imageConfig: string, args: Args): string {
  const hide = hideArgs(args);
  const fields = Object.entries(JSON.parse(imageConfig) as Readonly<Record<string, unknown>>)
    .filter(([key]) => key !== 'container_config' && !key.startsWith('moby.buildkit.'))
    .map(([key, value]) => [key, key === 'history' ? hiddenIn(value, hide) : value] as const);
  return JSON.stringify(Object.fromEntries(fields));
}

function hiddenIn(history: unknown, hide: (text: string) => string): unknown {
  return JSON.parse(JSON.stringify(history), (key, value: unknown) =>
    key === 'created_by' && typeof value === 'string' ? hide(value) : value,
  );
}

/** Warns of the values that the image's settings, such as ENV and LABEL, still have. */
export function describeKeptArgs(settings: unknown, args: Args): readonly string[] {
  const text = JSON.stringify(settings);
  const kept = Object.entries(args)
    .filter(
      ([, value]) => value.length >= SECRET_CHARS_MIN && text.includes(JSON.stringify(value).slice(1, -1)),
    )
    .map(([name]) => name);
  if (kept.length === 0) return [];
  return [
    ` !     The image's ENV or labels have the values of ${kept.join(', ')}.`,
    ' !     Every app, site or export that gets this image can read them. For a secret, use ARG without ENV.',
  ];
}
